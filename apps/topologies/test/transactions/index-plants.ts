/** Planted bugs in transactional and unique indexes. */
// @boundaries-ignore a mutant replaces a method that the package does not export
import { LocalIndexes } from '../../../../packages/shard/src/indexes/local.ts';
// @boundaries-ignore as above
import { ReadSet } from '../../../../packages/txn/src/distributed/read-set.ts';
// @boundaries-ignore as above
import { Commit } from '../../../../packages/txn/src/distributed/two-phase-commit.ts';
// @boundaries-ignore the tests of @ds/txn own the search for planted bugs
import { type Mutants, replacing } from '../../../../packages/txn/test/mutants.ts';
import { runIndexes } from './indexes.ts';

// @boundaries-ignore as above
export { findBug as findIndexBug } from '../../../../packages/txn/test/mutants.ts';

export const INDEX_MUTANTS: Mutants = {
  simulate: runIndexes,
  scripted: {},
  plants: {
    'a unique index is not checked': replacing(
      Commit,
      'findDuplicate',
      () => async () => undefined,
    ),
    'a unique index is checked before the intents are written': () => {
      const { announceDeletions, findDuplicate } = Commit.prototype;
      const early = new WeakMap<Commit, Awaited<ReturnType<Commit['findDuplicate']>>>();
      Commit.prototype.announceDeletions = async function (this: Commit) {
        early.set(this, await findDuplicate.call(this));
        return announceDeletions.call(this);
      };
      Commit.prototype.findDuplicate = async function (this: Commit) {
        return early.get(this);
      };
      return () => void Object.assign(Commit.prototype, { announceDeletions, findDuplicate });
    },
    'an index query is not validated': replacing(ReadSet, 'checkQueries', () => async () => {}),
    'an intent has no index entries': replacing(
      LocalIndexes,
      'entriesOf',
      (sound) =>
        function (this: LocalIndexes, index, key, value) {
          return index.name === 'team' && value?.[0] === 0xf5
            ? []
            : sound.call(this, index, key, value);
        },
    ),
  },
};
