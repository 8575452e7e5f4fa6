/** What the supervisor and a server's process tell each other. */
import type { Access } from '@ds/crdt/rooms';

/** The node id of the process that has the journal. */
export const DATABASE = 'database';

/** Passed in the environment, because a command line would show the key to other users. */
export interface ServerSettings {
  readonly self: string;
  readonly databaseUrl: string;
  /** Authenticates the server to the database, in hexadecimal. */
  readonly key: string;
}

export type FromServer =
  | { readonly type: 'listening'; readonly port: number }
  | { readonly type: 'access'; readonly room: string }
  | { readonly type: 'failure'; readonly text: string };

/** The supervisor's answer to a question of access. */
export type Verdict = Access | 'corrupt';

export type ToServer =
  { readonly type: 'access'; readonly access: Verdict } | { readonly type: 'stop' };
