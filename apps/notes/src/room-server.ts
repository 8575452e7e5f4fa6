/**
 * One of the app's servers, in a process of its own. It keeps nothing on disk and knows no other
 * server: all it has is the journal.
 *
 * Security: any client that can load the page may write. The listener requires the cookie that the
 * page sets, which a page of another origin does not have.
 */
import { Rooms } from '@ds/crdt/rooms';
import { connectJournal } from '@ds/journal/remote';
import { openClientListener, openWebSocketTransport } from '@ds/transport-ws';
import { SERVER, VISITOR } from './endpoints.ts';
import {
  DATABASE,
  type FromServer,
  type ServerSettings,
  type ToServer,
  type Verdict,
} from './server-messages.ts';

const tell = (message: FromServer): void => void (process.connected && process.send?.(message));
const { self, databaseUrl, key }: ServerSettings = JSON.parse(process.env.NOTES_SERVER ?? '');
// Ctrl-C reaches the whole process group, but the supervisor decides when this server stops.
process.on('SIGINT', () => {});
process.on('disconnect', () => process.exit());

const peers = { [DATABASE]: databaseUrl };
const transport = await openWebSocketTransport({ self, peers, key: Buffer.from(key, 'hex') });
const journal = connectJournal({ transport, to: DATABASE });
const listener = await openClientListener({
  self: SERVER,
  listen: { host: '127.0.0.1', port: 0 },
  authenticate: (_token, { cookies }) => {
    const id = cookies[VISITOR];
    return id === undefined ? undefined : { id };
  },
});

/** The supervisor knows which notes are purged or corrupt, and answers in the order of the questions. */
const questions: ((access: Verdict) => void)[] = [];
const rooms = new Rooms({
  transport: listener,
  journal,
  async access(room) {
    const verdict = await new Promise<Verdict>((resolve) => {
      questions.push(resolve);
      tell({ type: 'access', room });
    });
    // The page then says that the note is unavailable, and keeps its own copy.
    if (verdict === 'corrupt') throw new Error('the stored note is corrupt, and was not imported');
    return verdict;
  },
  onFailure: (error, room) => tell({ type: 'failure', text: `${self}, room '${room}': ${error}` }),
});
process.on('message', (message: ToServer) => {
  if (message.type === 'access') questions.shift()?.(message.access);
  else void rooms.close().then(() => process.exit());
});
tell({ type: 'listening', port: listener.port as number });
