/** The official client: one NATS message per payload, received through subscription callbacks. */
import { connect, type Msg } from '@nats-io/transport-node';
import { ownVersion } from '../contender.ts';
import { run, TIMEOUT_MS } from './load.ts';

const name = '@nats-io/transport-node';
const configuration = 'defaults: no encryption, no sender authentication';

await run({ name, version: ownVersion(name), configuration }, async (servers, self, other) => {
  const connection = await connect({ servers });
  const subscribe = (subject: string, handle: (message: Msg) => void): void => {
    connection.subscribe(subject, {
      callback: (error, message) => {
        if (error) throw error;
        handle(message);
      },
    });
  };
  subscribe(`${self}.echo`, (message) => message.respond(message.data));
  const echoSubject = `${other}.echo`;
  return {
    send: (payload) => {
      connection.publish(other, payload);
      return true;
    },
    drained: () => connection.flush(),
    onMessage: (handle) => subscribe(self, ({ data }) => handle(data)),
    request: async (payload) =>
      (await connection.request(echoSubject, payload, { timeout: TIMEOUT_MS })).data,
    ready: () => connection.flush(),
    close: () => connection.close(),
  };
});
