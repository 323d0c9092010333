#ifndef OVERWATCH_CIVETWEB_UNIT_H
#define OVERWATCH_CIVETWEB_UNIT_H

/* Lets CivetWeb parse and serve requests that were received elsewhere: what its own header does not offer. */

#ifdef __cplusplus
extern "C" {
#endif

struct mg_connection;
struct mg_context;
struct mg_request_info;

/* Keeps `mg_start2` from starting the worker threads. To be called by the callback `init_context`. */
void civetweb_defer_workers(const struct mg_context *context);

/* Starts the worker thread `index`, which is below `num_threads`, after `mg_start2` and before `mg_stop`. The first call
 * is for the index 0. Returns 0, or the error number of `pthread_create`. Not thread-safe. */
int civetweb_start_worker(struct mg_context *context, unsigned index);

/* Makes one worker thread, as soon as one is free, open a connection without a socket. The callback `init_connection`
 * must give it a request with `civetweb_set_request`. Thread-safe. */
void civetweb_wake_worker(struct mg_context *context);

/* Copies a request line and its headers, at most `max_request_size` bytes, into the connection's receive buffer. */
void civetweb_set_request(const struct mg_connection *connection, const char *head, int size);

/* Parses a request line and its headers in place; `*head` points into `text`. Returns 0 if they are malformed. */
int civetweb_read_head(char *text, int size, struct mg_request_info *head);

/* CivetWeb listens nowhere. Its main thread wakes up, to see that it shall stop, when `fd` can be read; it closes it.
 * To be called by that thread at its start. */
void civetweb_wake_by(const struct mg_context *context, int fd);

#ifdef __cplusplus
}
#endif

#endif
