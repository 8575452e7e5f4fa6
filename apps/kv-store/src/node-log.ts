/**
 * What a node tells the people who run it: one line for each event, on the error stream, in words
 * or as JSON for machines that collect it.
 *
 * What happens to the cluster is heard on the diagnostics channels of `@ds/raft`, and from the
 * transport: elections, members, connections that come and go.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Clock } from '@ds/clock';
import type { RaftDiagnostics } from '@ds/raft';
import type { Transport, Unsubscribe } from '@ds/transport';

export type LogFormat = 'text' | 'json';

/** The events, so that whoever collects JSON can tell them apart. */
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
  /** @default the error stream */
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

  /** Says what happens to the cluster, until the result is called. */
  follow(transport: Pick<Transport, 'onPeer' | 'problemWith'>): Unsubscribe {
    const ends = [
      this.#subscribe('change', this.#leaderChanges()),
      this.#subscribe('members', ({ configuration: { voters, learners } }) => {
        const learning = learners.length > 0 ? `; without a vote: ${learners.join(', ')}` : '';
        if (voters.length > 0) this.say('members', `members: ${voters.join(', ')}${learning}`);
      }),
      transport.onPeer(({ kind, peer }) => {
        const why = kind === 'down' ? transport.problemWith?.(peer)?.message : undefined;
        const what = kind === 'up' ? 'connected with' : 'lost the connection with';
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
      if (role === 'candidate') this.say('election', `asks for votes, for term ${term}`);
      if (leader === known) return;
      if (leader === undefined) this.say('leader', `no leader: '${known}' is not heard any more`);
      else this.say('leader', `'${leader}' leads, in term ${term}`);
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
