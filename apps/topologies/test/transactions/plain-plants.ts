/** Planted bugs in plain calls beside transactions, and in the scheduling of both. */
// @boundaries-ignore a mutant replaces a method that the package does not export
import { PieceMove } from '../../../../packages/shard/src/moves/piece.ts';
// @boundaries-ignore as above
import { ClaimedKeys } from '../../../../packages/shard/src/plain-calls/claimed-keys.ts';
// @boundaries-ignore as above
import { IntentResolver } from '../../../../packages/shard/src/plain-calls/intent-resolver.ts';
// @boundaries-ignore as above
import { PlainCalls } from '../../../../packages/shard/src/plain-calls/plain-calls.ts';
// @boundaries-ignore as above
import { TransactionFlags } from '../../../../packages/shard/src/routing/transaction-flag.ts';
// @boundaries-ignore as above
import { Contender } from '../../../../packages/txn/src/distributed/contender.ts';
// @boundaries-ignore as above
import { Coordinator } from '../../../../packages/txn/src/distributed/coordinator.ts';
// @boundaries-ignore as above
import { ReadSet } from '../../../../packages/txn/src/distributed/read-set.ts';
// @boundaries-ignore the tests of @ds/txn own the search for planted bugs
import { type Mutants, replacing } from '../../../../packages/txn/test/mutants.ts';
import {
  committedIntent,
  deleteAfterMove,
  evasivePlainToken,
  overwrittenIntent,
  runPlainCalls,
} from './plain-calls.ts';
import { longReader, steadyPlainWriter, uniqueClaims } from './progress.ts';

const UNCHECKED_INTENTS = 'a coordinator does not notice that a put has overwritten its intent';
const ROLLED_BACK = 'a plain caller rolls back a committed intent';
const SILENT_DELETE = 'a plain delete is not announced';
const IGNORED_FLAG = "a plain delete ignores its shard's transaction flag";
const LOST_FLAG = 'a move leaves the transaction flag behind';
const IGNORED_CLAIMS = 'plain writes ignore claims';
const NO_PAUSE = 'a disturbed validation pauses no writer';
const WIDE_CLAIM = 'the retry of a query claims all keys';
const NO_LOCK_NAMES = 'claims of one unique key do not queue';

export const PLAIN_MUTANTS: Mutants = {
  simulate: runPlainCalls,
  scripted: {
    [UNCHECKED_INTENTS]: overwrittenIntent,
    [ROLLED_BACK]: committedIntent,
    [SILENT_DELETE]: () => evasivePlainToken({ isAware: true }),
    [IGNORED_FLAG]: () => evasivePlainToken(),
    [LOST_FLAG]: deleteAfterMove,
    [IGNORED_CLAIMS]: () => steadyPlainWriter(1),
    [NO_PAUSE]: () =>
      longReader(2, { reads: 'range', writers: 'transactions', isContended: false }),
    [WIDE_CLAIM]: () =>
      longReader(1, { reads: 'query', writers: 'transactions', isContended: true }),
    [NO_LOCK_NAMES]: () => uniqueClaims(1, 1, 30),
  },
  plants: {
    'a plain read returns what is stored': replacing(
      PlainCalls,
      'committed',
      () => async (entry) => entry,
    ),
    [ROLLED_BACK]: replacing(
      IntentResolver,
      'replace',
      (sound) =>
        function (this: IntentResolver, entry, intent, _, signal) {
          return sound.call(this, entry, intent, intent.before, signal);
        },
    ),
    [UNCHECKED_INTENTS]: replacing(ReadSet, 'intentsToCheck', () => () => []),
    [SILENT_DELETE]: replacing(IntentResolver, 'announceDeletion', () => async () => true),
    [IGNORED_FLAG]: replacing(TransactionFlags, 'guard', () => async (_, batch) => batch),
    [LOST_FLAG]: replacing(PieceMove, 'transactionFlag', () => async () => []),
    [IGNORED_CLAIMS]: replacing(ClaimedKeys, 'living', () => () => []),
    [NO_PAUSE]: replacing(Contender, 'pauseWriters', () => async () => {}),
    [WIDE_CLAIM]: replacing(
      ReadSet,
      'spans',
      (sound) =>
        function (this: ReadSet) {
          return sound.call(this, true);
        },
    ),
    [NO_LOCK_NAMES]: replacing(Coordinator, 'addLockNames', () => () => {}),
  },
};
