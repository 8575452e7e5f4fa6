import { once } from 'node:events';
import type { CloseStack } from '@ds/resilience';
import express, { type ErrorRequestHandler, type Router } from 'express';

/** Without a majority of the nodes, a call waits until its signal aborts. */
export const deadline = () => ({ signal: AbortSignal.timeout(30_000) });

/** A field of a form as a number, or else 0, which the rules refuse. */
export const numberOf = (field: unknown) => (Number.isFinite(Number(field)) ? Number(field) : 0);

const answerError: ErrorRequestHandler = (error, request, response, next) => {
  if (request.socket.destroyed) return; // the client has gone
  if (error.name === 'TimeoutError') return void response.status(503).send('ask-again\n');
  let reason = error.refusalCode;
  if (error.code === 'SAGA_COMPENSATED') reason = error.cause.refusalCode ?? error.cause.message;
  if (error.code === 'SAGA_ID_TAKEN') reason = 'other-card';
  if (!reason) return next(error);
  response.status(reason === 'not-found' ? 404 : 409).send(`${reason}\n`);
};

/** Running steps alone get five seconds, and a close that is cut short counts as a crash. */
export const closeMs = 20_000;

/** Serves until SIGTERM. Then requests get five seconds to end, and the parts `closeMs`. */
export async function serve(port: number, routes: Router, parts: Pick<CloseStack, 'close'>) {
  const app = express().use(express.urlencoded(), routes, answerError);
  app.request.body = Object.freeze({}); // for a request without a form
  const server = app.listen(port, '127.0.0.1');
  await once(process, 'SIGTERM');
  setTimeout(() => server.closeAllConnections(), 5_000).unref();
  await server[Symbol.asyncDispose]();
  await parts.close({ signal: AbortSignal.timeout(closeMs) });
}
