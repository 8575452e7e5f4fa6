/** Planted bugs of the router and the mover. */
import { Bookmark, type Kv, type Write } from '@ds/kv';
import { startsWith } from '../../src/format/keys.ts';
import { Indexer } from '../../src/indexes/global/indexer.ts';
import { Attempt } from '../../src/moves/attempt.ts';
import { PieceMove } from '../../src/moves/piece.ts';
import { type Mutants, type Plant, replacing } from '../mutants.ts';
import { isRecord, OWNERSHIP } from './invariants.ts';
import { Network } from './link.ts';
import { runSharded } from './scenario.ts';
import {
  lateCleanup,
  sessionAcrossMoves,
  staleRouter,
  stallUntilMoved,
  stallUntilMovedBack,
} from './schedules.ts';

type Method = 'get' | 'range' | 'put' | 'batch';
type Options = { fence?: { key: Uint8Array }[] } | undefined;

/** Removes a router's or a mover's fence from some calls, as they leave for the shard. */
function unfenced(
  sender: 'router' | 'mover',
  methods: readonly Method[],
  applies: (write: Write & { key: Uint8Array }) => boolean = () => true,
): Plant {
  return replacing(
    Network,
    'connect',
    (sound) =>
      function (this: Network, environment, store) {
        const kv = sound.call(this, environment, store);
        const mutated = methods.map((method) => {
          const call = kv[method] as (...args: unknown[]) => unknown;
          const mutant = (...args: unknown[]) => {
            const options = args.at(-1) as Options;
            const fence = options?.fence ?? [];
            const kept = fence.filter(
              ({ key }) => isRecord(key) || startsWith(key, OWNERSHIP) !== (sender === 'router'),
            );
            const isHit =
              kept.length < fence.length && (!Array.isArray(args[0]) || args[0].some(applies));
            return call(...(isHit ? args.with(-1, { ...options, fence: kept }) : args));
          };
          return [method, mutant];
        });
        return { ...kv, ...Object.fromEntries(mutated) } as Kv;
      },
  );
}

const skipped = () => async (): Promise<void> => {};

export const SHARDED: Mutants = {
  simulate: runSharded,
  scripted: {
    'a read has no fence': staleRouter,
    'a write has no fence': staleRouter,
    'an index change leaves the old fences valid': staleRouter,
    "the mover's copy has no fence": stallUntilMoved,
    "the mover's cleanup has no fence": stallUntilMovedBack,
    "the mover's ownership writes have no fence": stallUntilMovedBack,
    'the commit is unconditional': stallUntilMovedBack,
    'a cleanup that timed out keeps its lock': lateCleanup,
    'a session read uses a route from before the move': sessionAcrossMoves,
  },
  plants: {
    'a read has no fence': unfenced('router', ['get']),
    'a write has no fence': unfenced('router', ['put', 'batch']),
    'a range has no fence': unfenced('router', ['range']),
    "the mover's copy has no fence": unfenced(
      'mover',
      ['batch'],
      ({ type, key }) => type === 'put' && isRecord(key),
    ),
    "the mover's cleanup has no fence": unfenced(
      'mover',
      ['batch'],
      ({ type, key }) => type === 'delete' && isRecord(key),
    ),
    "the mover's ownership writes have no fence": unfenced('mover', ['batch'], ({ key }) =>
      startsWith(key, OWNERSHIP),
    ),
    'the commit is unconditional': replacing(
      PieceMove,
      'commit',
      (sound) =>
        function (this: PieceMove) {
          const { map } = this.attempt.router.options;
          const { put } = map;
          map.put = (key, value) => put(key, value);
          // The commit sends its write synchronously.
          const committed = sound.call(this);
          map.put = put;
          return committed;
        },
    ),
    'the source is not frozen': replacing(PieceMove, 'freeze', skipped),
    'the cutover does not wait for the copy to catch up': replacing(PieceMove, 'catchUp', skipped),
    'the target serves before the commit': replacing(
      PieceMove,
      'commit',
      (sound) =>
        async function (this: PieceMove) {
          await this.serve();
          await sound.call(this);
        },
    ),
    'a moved record gets a new version': replacing(
      PieceMove,
      'encode',
      () =>
        ({ key, value, version }) => ({ key, value, sourceVersion: version }),
    ),
    'a cleanup that timed out keeps its lock': replacing(Attempt, 'abandon', () => () => {}),
    'moved records stay in the source': replacing(Attempt, 'sweep', skipped),
    'a session read uses a route from before the move': replacing(
      Bookmark,
      'advance',
      (sound) =>
        function (this: Bookmark, store, source, at) {
          sound.call(this, store, source, source === 'map' ? { ...at, epoch: 0 } : at);
        },
    ),
    'the indexer never removes an entry': replacing(
      Indexer,
      'write',
      (sound) =>
        async function (this: Indexer, store, entry, isWanted, signal) {
          return !isWanted || sound.call(this, store, entry, isWanted, signal);
        },
    ),
    'an index change leaves the old fences valid': replacing(
      Attempt,
      'sync',
      (sound) =>
        function (this: Attempt, id) {
          return sound.call(this, id, 0);
        },
    ),
  },
};
