/** `stores alter` and `stores cancel-alteration`. */
import { integerFrom, note, repeated } from '@ds/internal/command';
import { type Command, InvalidArgumentError, Option } from 'commander';
import type { StoreChanges, StoreIndex } from '../../interfaces/store.ts';
import { LEGACY_STORES_VERSION } from '../../releases/features.ts';
import { invalid } from './exit-codes.ts';
import { cancelledBy, moving } from './long-calls.ts';
import { action, replicaCount, type Session } from './session.ts';
import { linesOf } from './terminal.ts';

type NamedIndex = readonly [name: string, index: StoreIndex | null];

interface AlterFlags {
  readonly replicas?: number | 'all';
  readonly shards?: number;
  readonly splitAt?: readonly string[];
  readonly hash?: true;
  readonly index?: readonly NamedIndex[];
  readonly dropIndex?: readonly string[];
  readonly changes?: boolean;
  readonly retention?: number;
  readonly convert?: true;
}

export function addAlterCommands(stores: Command): void {
  stores
    .command('alter <store>')
    .description('Changes a store while it serves, and waits until that is done.')
    .option('--replicas <count>', "copies of each shard, or 'all'", replicaCount)
    .option('--shards <count>', 'independent replica groups', integerFrom(1))
    .option('--split-at <key>', 'shard by range at this key; repeatable', repeated)
    .addOption(new Option('--hash', 'shard by hash instead of by range').conflicts('splitAt'))
    .option('--index <name=json>', 'add or replace an index; repeatable', namedIndexes)
    .option('--drop-index <name>', 'delete an index; repeatable', repeated)
    .option('--changes', 'keep a change feed for a day')
    .option('--no-changes', 'delete the change feed')
    .option('--retention <ms>', 'keep a change feed for this long', integerFrom(1))
    .option('--convert', `give a store of release ${LEGACY_STORES_VERSION} the current format`)
    .action(action(alter));
  stores
    .command('cancel-alteration <store>')
    .description('Undoes the alteration that is in progress, if any.')
    .action(action(cancelAlteration));
}

async function alter(session: Session, store: string, flags: AlterFlags): Promise<void> {
  const changes = changesOf(flags);
  const deleted = (flags.dropIndex ?? []).map((name) => `the index '${name}'`);
  if (flags.changes === false) deleted.push('the change feed');
  if (deleted.length > 0) {
    await session.confirm(`This deletes ${deleted.join(' and ')} of '${store}'.`, store);
  }
  note(`altering ${store}`);
  session.aftermath = cancelledBy(`stores cancel-alteration ${store}`);
  const definition = await moving(session, (how) =>
    session.client.call('alter', { store, changes }, how),
  );
  const text = linesOf(`${store} is ready: ${JSON.stringify(definition)}`);
  await session.print({ name: store, definition }, text);
}

async function cancelAlteration(session: Session, store: string): Promise<void> {
  session.aftermath = 'a cancellation that has begun continues';
  const definition = await moving(session, (how) =>
    session.client.call('cancel-alteration', { store }, how),
  );
  const text = linesOf(`${store} has no alteration in progress: ${JSON.stringify(definition)}`);
  await session.print({ name: store, definition }, text);
}

function changesOf(flags: AlterFlags): StoreChanges {
  const { replicas, shards, index = [], dropIndex = [], retention } = flags;
  if (retention !== undefined && flags.changes === false) {
    throw invalid('--retention excludes --no-changes');
  }
  const indexes = [...index, ...dropIndex.map((name): NamedIndex => [name, null])];
  if (new Set(indexes.map(([name]) => name)).size < indexes.length) {
    throw invalid('--index and --drop-index must name each index only once');
  }
  const changes: StoreChanges = {
    convert: flags.convert,
    replicas,
    shards,
    splitAt: flags.hash ? null : flags.splitAt,
    indexes: indexes.length === 0 ? undefined : Object.fromEntries(indexes),
    changes: retention === undefined ? flags.changes : { retentionMs: retention },
  };
  if (Object.values(changes).some((value) => value !== undefined)) return changes;
  throw invalid('pass a change, such as --shards 8; `ds-cluster stores alter --help` lists them');
}

/** The member validates the index. */
function namedIndexes(text: string, earlier: readonly NamedIndex[] = []): NamedIndex[] {
  const wanted = `It must be NAME=JSON, such as email='{"fields":"email","unique":true}'`;
  const [, name, json] = /^([^=]+)=\s*(\{.*)$/s.exec(text) ?? [];
  if (name === undefined || json === undefined) throw new InvalidArgumentError(`${wanted}.`);
  try {
    return [...earlier, [name, JSON.parse(json)]];
  } catch (error) {
    throw new InvalidArgumentError(`${wanted}: ${(error as Error).message}`);
  }
}
