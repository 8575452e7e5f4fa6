/**
 * The tables of `@ds/storage` as a member's state. That package has the records, the indexes and their
 * upkeep; this file connects them to the group.
 *
 * A *step* of the upkeep declares a member's indexes, builds or drops a slice of one, or expires records.
 * It is proposed and executed like a command, so the log holds only its effect, and members with any
 * code stay equal. A step begins with a byte that no JSON text begins with. A leader without tables
 * therefore refuses it, and never passes it to an `execute` that expects the user's commands.
 */
import type { Clock } from '@ds/clock';
import { isPromise, pooledText } from '@ds/internal';
import {
  StorageError,
  type TableReaders,
  type Tables,
  type TableWriters,
  type TypedReader,
  type TypedTransaction,
  typedReader,
} from '@ds/storage';
import type { TableSet, TableStep } from '@ds/storage/internal';
import { messageOf, type RaftError } from '../../errors.ts';
import { CommandRefusal } from '../../refusal.ts';
import { CODECS } from '../codec.ts';
import type { MemberMachine } from '../state/member-machine.ts';
import type { StateOptions } from '../state/member-state.ts';
import { type ExpiryClockParts, expiryClock } from './expiry-clock.ts';
import { INDEX_BUILDING } from './index-waits.ts';
import type { CommandContext, Commands, NamedRules, Queries } from './named-calls.ts';

/** The third argument of a command or a query on tables. */
export interface TablesContext<Store = TypedTransaction> extends CommandContext {
  /** The store's other keys, as for moving them into a table. Those that begin with `null` are the tables'. */
  readonly store: Store;
}

export type TableCommands<T extends Tables> = Commands<TableWriters<T>, TablesContext>;
export type TableQueries<T extends Tables> = Queries<TableReaders<T>, TablesContext<TypedReader>>;

const STEP_MARK = '$';

/** A decoded step. No command that a caller sends is an instance. */
class StepCommand {
  readonly step: TableStep;

  constructor(step: TableStep) {
    this.step = step;
  }
}

export interface GroupTablesParts {
  readonly tables: TableSet;
  readonly clock: Clock;
  readonly members: () => readonly string[];
}

/** Returns the rules that run `named` on the tables, and the steps of their upkeep. */
export function rulesOnTables(
  named: NamedRules,
  { tables, clock, members }: GroupTablesParts,
): Pick<StateOptions, 'execute' | 'query' | 'decodeCommand'> {
  function call(run: NamedRules['execute'], store: TypedReader, asked: unknown): unknown {
    const now = clock.now();
    const context = { now, store };
    let unfinished: unknown;
    const db = tables.views(store, now, { members, onUnfinished: (error) => (unfinished = error) });
    try {
      const result = run(db, asked, context);
      // The user's code may have caught the error, and taken it for a duplicate or a missing record.
      if (unfinished === undefined) return result;
      // The member refuses a promise, and handles its rejection.
      if (isPromise(result)) return result;
    } catch (error) {
      if (unfinished === undefined) throw isDuplicate(error) ? refusal('duplicate', error) : error;
    }
    throw refusal(INDEX_BUILDING, unfinished);
  }

  const { decode } = CODECS.json;
  return {
    decodeCommand: (command) =>
      command[0] === STEP_MARK.charCodeAt(0)
        ? new StepCommand(decode(command.subarray(1)) as TableStep)
        : decode(command),
    execute: (store, command) =>
      command instanceof StepCommand
        ? tables.runStep(store as TypedTransaction, command.step, { clock, members })
        : call(named.execute, store as TypedTransaction, command),
    query: (store, query) => call(named.query, store as TypedReader, query),
  };
}

function isDuplicate(error: unknown): boolean {
  return error instanceof StorageError && error.code === 'STORAGE_EXISTS';
}

function refusal(code: string, cause: unknown): CommandRefusal {
  return new CommandRefusal(code, { message: messageOf(cause) });
}

export interface UpkeepParts extends ExpiryClockParts {
  readonly machine: MemberMachine;
  /** Through this member's client, which finds the leader and retries without end. */
  readonly propose: (command: Uint8Array, options: { signal: AbortSignal }) => Promise<Uint8Array>;
}

/**
 * Starts this member's part of the upkeep, which lasts until the member stops.
 * @throws {StorageError} `STORAGE_FORMAT` if a table is stored under another key than it declares
 */
export function startUpkeep(tables: TableSet, parts: UpkeepParts): void {
  const { node, machine, stopped: signal, warn } = parts;
  const state = typedReader(machine);
  if (!machine.isRestoring) tables.checkKeys(state);

  const leads = (): boolean => node.status().role === 'leader';
  const isCurrent = (): boolean => {
    const { leader, members } = node.status();
    return leader !== undefined && members.includes(node.self) && !machine.isRestoring;
  };
  const upkeep = tables.upkeep({
    ...{ self: node.self, clock: expiryClock(parts), signal, leads, report: warn },
    state: () => (isCurrent() ? state : undefined),
    members: () => node.status().members,
    run: async (step) =>
      CODECS.json.decode(await proposeStep(pooledText(STEP_MARK + JSON.stringify(step)), parts)),
  });
  void upkeep.keepUp();
}

/**
 * A step may be repeated or lost, so the leader proposes its own without a session or retries. The
 * upkeep then learns why a step fails, as on a full disk, and backs off. It also takes no room in the
 * window of this member's calls.
 */
async function proposeStep(
  step: Uint8Array,
  { node, stopped: signal, propose }: UpkeepParts,
): Promise<Uint8Array> {
  try {
    return await node.propose(step, { signal });
  } catch (error) {
    const { code, cause } = error as RaftError;
    if (code !== 'RAFT_NOT_LEADER' && code !== 'RAFT_UNCERTAIN') throw cause ?? error;
  }

  return propose(step, { signal }).catch((error: RaftError) => {
    if (error.code !== 'RAFT_REFUSED') throw error;
    const text = `the leader has refused it, as one without tables does: ${error.message}`;
    throw new Error(text, { cause: error });
  });
}
