// The newsletter's web server. It submits tasks and sends signals; workers do the rest.

import { createServer } from 'node:http';
import { ConflictError, InvalidValueError, NotFoundError } from '@overwatch/client';
import { subscribe } from './tasks.ts';

type Topic = 'releases' | 'security';

async function respond(method: string | undefined, { pathname, searchParams }: URL): Promise<[number, object]> {
  if (method === 'POST' && pathname === '/subscriptions') {
    const email = searchParams.get('email') ?? '';
    const topics = new Set(searchParams.getAll('topic') as Topic[]); // the submit validates them
    const { id } = await subscribe.submit({ email, topics }, { uniqueKey: email });
    return [202, { id }];
  }
  const id = /^\/subscriptions\/([\da-f-]{36})\/confirm$/.exec(pathname)?.[1];
  if (method === 'POST' && id) {
    const subscription = subscribe.handle(id);
    await subscription.signal('confirmed');
    const { confirmedAt } = await subscription.result({ timeout: '1m' });
    return [200, { confirmedOn: confirmedAt.toDateString() }];
  }
  return [404, { error: 'no such route' }];
}

function failure(error: unknown): [number, object] {
  if (error instanceof InvalidValueError) return [422, { invalid: error.issues.map(({ field }) => field) }];
  if (error instanceof NotFoundError || error instanceof ConflictError) return [410, { error: 'this link has expired' }];
  console.error(error);
  return [503, { error: 'please try again' }];
}

createServer(async ({ method, url = '/' }, response) => {
  const route = async () => respond(method, new URL(url, 'http://localhost'));
  const [status, body] = await route().catch(failure);
  response.writeHead(status, { 'content-type': 'application/json' }).end(`${JSON.stringify(body)}\n`);
}).listen(Number(process.env.PORT ?? 3000), '127.0.0.1');
