#include "http/civetweb/civetweb_unit.h"

#include <src/civetweb.c>

#if CIVETWEB_VERSION_MAJOR != 1 || CIVETWEB_VERSION_MINOR < 15 || CIVETWEB_VERSION_MINOR > 16
#error "this file uses the internals of CivetWeb 1.15 and 1.16; review it before allowing another version"
#endif

/* The tables of all workers are allocated by now. */
void civetweb_defer_workers(const struct mg_context* context) { ((struct mg_context*)context)->cfg_worker_threads = 0; }

/* At the end, the main thread joins those workers that have an id. */
int civetweb_start_worker(struct mg_context* context, unsigned index) {
  struct mg_connection* connection = &context->worker_connections[index];
  int error;
  (void)pthread_mutex_lock(&context->thread_mutex);
  if (index == 0)
    context->cfg_worker_threads = (unsigned)atoi(context->dd.config[NUM_THREADS]);
  connection->phys_ctx = context;
  error = mg_start_thread_with_id(worker_thread, connection, &context->worker_threadids[index]);
  (void)pthread_mutex_unlock(&context->thread_mutex);
  return error;
}

/* All entries of the queue are equal, so it may wrap around without losing one. */
void civetweb_wake_worker(struct mg_context* context) {
  struct socket none;
  memset(&none, 0, sizeof(none));
  none.sock = INVALID_SOCKET;
  (void)pthread_mutex_lock(&context->thread_mutex);
  context->squeue[context->sq_head % context->sq_size] = none;
  context->sq_head++;
  (void)pthread_cond_signal(&context->sq_full);
  (void)pthread_mutex_unlock(&context->thread_mutex);
}

void civetweb_set_request(const struct mg_connection* connection, const char* head, int size) {
  struct mg_connection* target = (struct mg_connection*)connection;
  target->data_len = size < target->buf_size ? size : target->buf_size;
  memcpy(target->buf, head, (size_t)target->data_len);
}

int civetweb_read_head(char* text, int size, struct mg_request_info* head) {
  const char* length;
  char* query;
  if (parse_http_request(text, size, head) <= 0)
    return 0;
  head->local_uri_raw = head->request_uri;
  query = strchr((char*)head->request_uri, '?');
  if (query != NULL) {
    *query = 0;
    head->query_string = query + 1;
  }
  length = get_header(head->http_headers, head->num_headers, "Content-Length");
  head->content_length = length == NULL ? 0 : strtoll(length, NULL, 10);
  return 1;
}

void civetweb_wake_by(const struct mg_context* context, int fd) {
  closesocket(context->listening_sockets[0].sock);
  context->listening_sockets[0].sock = fd;
}
