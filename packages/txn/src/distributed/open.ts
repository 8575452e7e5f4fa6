/** Opens transactions over a `Kv`. See docs/distributed.md. */
import { deadline } from '@ds/clock';
import {
  argument,
  checkOptions,
  eitherSignal,
  type Fields,
  number,
  object,
  positive,
  required,
  Shutdown,
  type ShutdownOptions,
  validator,
} from '@ds/internal';
import { expectGuarantees, type Kv, type KvProblem } from '@ds/kv';
import { publish } from '../diagnostics.ts';
import { TxnError } from '../errors.ts';
import { COMMON_FIELDS, SERIAL_FIELDS, settingsOf } from '../options.ts';
import { Runner } from '../retry-loop.ts';
import type {
  DistributedOptions,
  DistributedTransactions,
  Encoding,
  RecoverOptions,
  SerialOptions,
} from '../transactions.ts';
import { Contention } from './contender.ts';
import type { Context, Protocol } from './context.ts';
import { Coordinator, type Shared } from './coordinator.ts';
import { Deletions } from './deletions.ts';
import { DEFAULT_HOME, INTENT_OVERHEAD_BYTES, newId, parsePublicId } from './format.ts';
import { Intents } from './intents.ts';
import { Reachability } from './reachability.ts';
import { horizonKey, Records } from './records.ts';
import { recover } from './recover.ts';
import { Store, translate } from './store.ts';
import { committedView } from './view.ts';

const DAY_MS = 24 * 60 * 60 * 1000;
const transactionId = validator<string>(
  'the id of a TXN_UNCERTAIN error',
  (id) => !!parsePublicId(id),
);
const RECOVER_FIELDS: Fields<RecoverOptions> = { ...SERIAL_FIELDS, retentionMs: number(0) };

function checkIsolation(isolation: string): void {
  if (isolation === 'serializable') return;
  const message = `transactions over a Kv are always serializable, got isolation '${isolation}'; remove the option`;
  throw new TxnError('TXN_UNSUPPORTED', message);
}

function checkGuarantees(kv: Kv): void {
  try {
    expectGuarantees(kv, {
      reads: ['linearizable'],
      conditions: true,
      conflicts: 'none',
      maxKeyBytes: 64,
      maxBatchBytes: 512,
    });
  } catch (cause) {
    if (cause instanceof TypeError) throw cause;
    throw new TxnError('TXN_UNSUPPORTED', (cause as Error).message, { cause });
  }
}

/** The conditions of the store that can break atomicity. */
function problemsOf(kv: Kv & { status?(): { problems?: readonly KvProblem[] } }): KvProblem[] {
  const { atomic, lossyFailover } = kv.guarantees;
  const ofShards = (atomic === 'shard' && kv.status?.().problems) || [];
  const losses = ofShards
    .filter(({ kind }) => kind === 'lost-writes')
    .map((loss) => ({
      ...loss,
      message: `committed transactions may be partly applied: ${loss.message}`,
      remedy: `check the application's invariants across shards; on the store, ${loss.remedy}`,
    }));
  if (!lossyFailover) return losses;
  const message =
    'a failover of the store can lose acknowledged writes, and so a part of a committed transaction';
  const remedy = 'make its replication synchronous, and open the store again';
  return [{ kind: 'lossy-failover', message, remedy }, ...losses];
}

export async function openDistributed<E extends Encoding = 'bytes'>(
  options: DistributedOptions<E>,
): Promise<DistributedTransactions<E>> {
  const checked = checkOptions<DistributedOptions<Encoding>>('openTransactions', options, {
    ...COMMON_FIELDS,
    kv: required(object<Kv>('a Kv', 'get', 'range', 'batch')),
    recoveryMs: positive,
  });
  const { kv, recoveryMs = 2000 } = checked;
  const settings = settingsOf(checked);
  const { clock, random } = settings;
  checkIsolation(settings.isolation);
  checkGuarantees(kv);

  const closing = new AbortController();
  const shutdown = new Shutdown({
    clock,
    error: (message, facts) => new TxnError('TXN_UNCERTAIN', message, facts),
    untracked: (): number => runner.status().active,
  });
  const cleanups = new Set<Promise<void>>();
  let serial = 0;
  const context: Context = {
    store: new Store(kv),
    settings,
    recoveryMs,
    closing: closing.signal,
    newId: () => newId(clock.now(), random, ++serial),
    cleanUp(id, work) {
      const limit = deadline(clock, settings.timeoutMs, shutdown.givenUp);
      const cleanup = work(limit.signal)
        .then(
          () => {},
          (error) => {
            if (!closing.signal.aborted || error !== closing.signal.reason)
              publish('error', { id, error });
          },
        )
        .finally(() => {
          limit[Symbol.dispose]();
          cleanups.delete(cleanup);
        });
      cleanups.add(cleanup);
      return cleanup;
    },
  };

  const records = new Records(context);
  const intents = new Intents(context, records);
  const deletions = new Deletions(context, intents);
  const reachability = new Reachability(context);
  const protocol: Protocol = { ...context, records, intents, deletions, reachability };
  const shared: Shared = { ...protocol, contention: new Contention(protocol), readers: new Map() };

  /** Runs a call other than `run` under its timeout. */
  async function call<T>(
    { signal, timeoutMs = settings.timeoutMs }: SerialOptions,
    work: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const outer = eitherSignal(signal, closing.signal);
    outer.throwIfAborted();
    const limit = deadline(clock, timeoutMs, outer);
    try {
      return await work(limit.signal);
    } catch (cause) {
      outer.throwIfAborted();
      if (!limit.signal.aborted) throw translate(cause);
      const message = `the call did not finish within ${timeoutMs} ms; check the store, or raise timeoutMs`;
      throw new TxnError('TXN_TIMEOUT', message, { cause });
    } finally {
      limit[Symbol.dispose]();
    }
  }

  // Rejects another format before anything is written.
  await call({}, (outer) =>
    reachability.optional(horizonKey(DEFAULT_HOME), new Set(), outer, (signal) =>
      records.readHorizon(DEFAULT_HOME, signal),
    ),
  );

  // An intent holds a key, the old value and the new value in one batch.
  const room = kv.guarantees.maxBatchBytes - INTENT_OVERHEAD_BYTES;
  const maxKeyBytes = Math.min(kv.guarantees.maxKeyBytes, Math.floor(room / 2));
  const view = committedView(protocol);
  const runner = new Runner(settings, {
    maxKeyBytes,
    maxValueBytes: Math.floor((room - maxKeyBytes) / 2),
    concurrentCalls: true,
    begin(attempt) {
      checkIsolation(attempt.isolation);
      return new Coordinator(shared, attempt);
    },
  });

  const close = (until: ShutdownOptions = {}): Promise<void> =>
    shutdown.close(until, () => shutdown.waitUnlessAborted(finish()));

  async function finish(): Promise<void> {
    closing.abort(new TxnError('TXN_CLOSED', 'the transactions are closed; open them again'));
    await runner.close();
    await Promise.all([view.close(), shared.contention.queue.close()]);
    records.flush();
    while (cleanups.size > 0) await Promise.all(cleanups);
  }

  return {
    kv: view,
    run: (body, given) => runner.run(body, given),
    async resolve(id, given) {
      argument('resolve: the id', id, transactionId);
      return call(checkOptions('resolve', given, SERIAL_FIELDS), (signal) =>
        records.resolve(parsePublicId(id)!, signal),
      );
    },
    async recover(given) {
      const { retentionMs = 7 * DAY_MS, ...rest } = checkOptions('recover', given, RECOVER_FIELDS);
      return call(rest, (signal) => recover(protocol, retentionMs, signal));
    },
    status: () => ({ ...runner.status(), problems: problemsOf(kv) }),
    close,
    [Symbol.asyncDispose]: close,
  };
}
