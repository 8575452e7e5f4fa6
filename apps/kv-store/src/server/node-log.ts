/**
 * The operator log: one line per event on stderr, as text or JSON.
 *
 * Elections and membership changes come from the diagnostics channels of `@ds/raft`, connection
 * events from the transport.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Clock } from '@ds/clock';
import type { RaftDiagnostics } from '@ds/raft';
import type { Transport, Unsubscribe } from '@ds/transport';

export type LogFormat = 'text' | 'json';

/** The values of the `event` field in JSON output. */
export type LogEvent =
  | 'leader'
  | 'election'
  | 'members'
  | 'connection'
  | 'refused'
  | 'certificate'
  | 'tokens'
  | 'problem';

export interface NodeLogOptions {
  readonly id: string;
  readonly clock: Clock;
  readonly format: LogFormat;
  /** @default console.error */
  readonly write?: (line: string) => void;
}

export class NodeLog {
  readonly #options: NodeLogOptions;

  constructor(options: NodeLogOptions) {
    this.#options = options;
  }

  say(event: LogEvent, message: string): void {
    const { id, clock, format, write = console.error } = this.#options;
    const time = new Date(clock.now()).toISOString();
    if (format === 'json') write(JSON.stringify({ time, node: id, event, message }));
    else write(`${time} ${id}: ${message}`);
  }

  /** Logs cluster events until the returned function is called. */
  follow(transport: Pick<Transport, 'onPeer' | 'problemWith'>): Unsubscribe {
    const ends = [
      this.#subscribe('change', this.#leaderChanges()),
      this.#subscribe('members', ({ configuration: { voters, learners } }) => {
        const learning = learners.length > 0 ? `; learners: ${learners.join(', ')}` : '';
        if (voters.length > 0) this.say('members', `members: ${voters.join(', ')}${learning}`);
      }),
      transport.onPeer(({ kind, peer }) => {
        const why = kind === 'down' ? transport.problemWith?.(peer)?.message : undefined;
        const what = kind === 'up' ? 'connected to' : 'lost the connection to';
        this.say('connection', `${what} '${peer}'${why === undefined ? '' : ` (${why})`}`);
      }),
    ];
    return () => {
      for (const end of ends) end();
    };
  }

  #leaderChanges(): (change: RaftDiagnostics['change']) => void {
    let known: string | undefined;
    return ({ role, term, leader }) => {
      if (role === 'candidate') this.say('election', `starting an election for term ${term}`);
      if (leader === known) return;
      if (leader === undefined) this.say('leader', `no leader: lost contact with '${known}'`);
      else this.say('leader', `'${leader}' is the leader in term ${term}`);
      known = leader;
    };
  }

  #subscribe<E extends 'change' | 'members'>(
    event: E,
    handle: (message: RaftDiagnostics[E]) => void,
  ): Unsubscribe {
    const name = `ds:raft:${event}`;
    const listener = (message: unknown): void => {
      const told = message as RaftDiagnostics[E];
      if (told.node === this.#options.id) handle(told);
    };
    subscribe(name, listener);
    return () => void unsubscribe(name, listener);
  }
}
