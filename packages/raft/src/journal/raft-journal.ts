/**
 * Connects the replicated journal of `@ds/journal` to a member, and to a client.
 *
 * Writes are ordinary commands. A member reads its own state after a read index, and a client asks a
 * member to do so. A client's reader holds its own cursor, so it can continue at any member.
 *
 * The first start after a restore or `forceNewCluster` skips the positions of the lost records.
 */
import { recoveringClock } from '@ds/clock/internal';
import {
  callable,
  checkOptions,
  closeSignalOf,
  required,
  type ShutdownOptions,
} from '@ds/internal';
import type { Journal } from '@ds/journal';
import {
  connectReplicatedJournal,
  serveReplicatedJournal,
  skipLostPositions,
} from '@ds/journal/internal';
import { applyJournal, openReplicatedJournal } from '@ds/journal/machine';
import { messageLimit } from '../clients/serve-clients.ts';
import { MESSAGE_OVERHEAD_BYTES } from '../core/message.ts';
import type { WaitOptions } from '../interfaces/node.ts';
import { windowed } from '../member/api/call-window.ts';
import { CONNECT_FIELDS, type ConnectOptions, openClient } from '../member/api/connect-group.ts';
import type {
  ExecutedStoreOptions,
  RaftMember,
  RaftMemberOptions,
  RingGroupOptions,
} from '../member/api/member.ts';
import { memberFields, openMember } from '../member/api/open-member.ts';
import { withOptionsOfRing } from '../member/api/options-of-ring.ts';
import { ringKind } from '../member/membership/ring-option.ts';
import { WAIT } from '../validators.ts';
import { throwAsJournalError } from './journal-errors.ts';

/** Change it with every change of what `applyJournal` does with a command. */
const APPLY_VERSION = '1';
const DEFAULT_NAME = 'journal';
const JOURNAL_SERVICE = 'journal';

/** Options of {@link openRaftJournal}. `name` is `'journal'` by default. */
export type RaftJournalOptions = (RaftMemberOptions | RingGroupOptions) &
  Pick<ExecutedStoreOptions<never, never, never, never, never>, 'openStore'> &
  WaitOptions;

/** Options of {@link connectRaftJournal}. `name` is `'journal'` by default. */
export interface ConnectRaftJournalOptions extends ConnectOptions {}

/** A member's journal. Closing it closes the member. */
export interface RaftJournal extends Journal<never> {
  /** For monitoring, backups and changes of the membership. */
  readonly member: Pick<RaftMember, 'self' | 'node' | 'status' | 'readIndex' | 'takeSnapshot'>;
}

type BytesMember = RaftMember<Uint8Array, Uint8Array, Uint8Array, Uint8Array>;

/**
 * Opens one member of a replicated journal, and serves it to {@link connectRaftJournal}. With `ring`, it
 * resolves once the node is on that ring, and rejects on a node that has been removed. `signal` ends that
 * wait.
 *
 * `@ds/raft` does not install `@ds/journal`, so add that package to your project.
 *
 * @example
 * ```ts
 * const journal = await openRaftJournal({ ring, directory: 'data/journal', openStore: openLsmStore });
 * const sagas = await openSagas({ journal, sagas: [order] });
 * ```
 */
export async function openRaftJournal(options: RaftJournalOptions): Promise<RaftJournal> {
  const fields = { ...memberFields(), ring: ringKind, openStore: required(callable), ...WAIT };
  const checked = checkOptions('openRaftJournal', withOptionsOfRing(options), fields as never);
  const { signal, ...given } = checked;
  signal?.throwIfAborted();
  const { transport, ring, name = DEFAULT_NAME, clock = recoveringClock() } = given;
  const state = { apply: applyJournal, applyVersion: APPLY_VERSION, encoding: 'bytes' };
  const opened = await openMember(
    { ...given, ...state, name, clock },
    { amend: (keys, id) => skipLostPositions(keys, { id, nowMs: clock.now() }) },
  );
  const member = opened.member as BytesMember;
  const { machine } = member;

  try {
    const maxBytes = messageLimit(transport) - MESSAGE_OVERHEAD_BYTES;
    const served = serveReplicatedJournal({ machine, clock, maxBytes });
    opened.services.set(JOURNAL_SERVICE, async ({ body }, request) => {
      await member.readIndex({ signal: request.signal });
      return served.answer(body);
    });

    const journal = openReplicatedJournal({
      machine,
      clock,
      propose: (command, wait) => member.propose(command, wait).catch(throwAsJournalError),
      readIndex: (wait) => member.readIndex(wait).catch(throwAsJournalError),
    });
    closeWith(journal, (deadline) => {
      // Clients continue at another member.
      opened.services.delete(JOURNAL_SERVICE);
      served.close();
      return member.close({ signal: deadline });
    });

    // A removed node gets no entries, so every read of its journal would wait for ever.
    await ring?.ready({ signal });
    return Object.assign(journal, { member });
  } catch (error) {
    await member.close({ transfer: false });
    throw error;
  }
}

/**
 * Connects to the journal of {@link openRaftJournal} from another peer of its transport. Each write is
 * applied once, and a reader misses nothing, also if members fail or are replaced meanwhile.
 *
 * @example
 * ```ts
 * const journal = connectRaftJournal({ members: ['a', 'b', 'c'], transport });
 * const sagas = await openSagas({ journal, sagas: [] });
 * ```
 */
export function connectRaftJournal(options: ConnectRaftJournalOptions): Journal<never> {
  const given = checkOptions('connectRaftJournal', options, CONNECT_FIELDS);
  const { name = DEFAULT_NAME } = given;
  const { client, clock } = openClient('connectRaftJournal', { ...given, name });
  const propose = windowed(client.propose);
  const ask = windowed((body, wait) => client.callService(JOURNAL_SERVICE, body, wait?.signal));
  const journal = connectReplicatedJournal({
    clock,
    propose: (command, wait) => propose(command, wait).catch(throwAsJournalError),
    query: (query, wait) => ask(query, wait).catch(throwAsJournalError),
  });
  closeWith(journal, () => client.close());
  return journal;
}

/** Makes the journal's `close` also release what the journal was opened on, even after an abort. */
function closeWith(
  journal: Journal<never>,
  release: (signal: AbortSignal | undefined) => unknown,
): void {
  const close = journal.close.bind(journal);
  journal.close = (options: ShutdownOptions = {}) =>
    close(options).finally(() => release(closeSignalOf(options)));
}
