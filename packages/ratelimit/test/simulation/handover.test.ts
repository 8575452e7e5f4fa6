import { expect, it } from 'vitest';
import {
  decodeHandoverRequest,
  decodeHandoverResponse,
} from '../../src/leases/handover-messages.ts';
import * as rules from './handover-rules.ts';

it('a count moves with its key, and the new owner does not wait', rules.shortPeriodMoves);
it('tokens that are on lease during a move are not lost', rules.unspentTokensReturn);
it('an older copy does not undo a refund', rules.refundOutlivesOlderCopy);
it('nor does a copy from before a move undo a full refund', rules.fullRefundOutlivesLeftoverCopy);
it('a crash forgets only the calls of its last second', rules.crashForgetsOneSecond);
it('it forgets no earlier penalty of a new key', rules.crashForgetsNoPenalty);
it.each(['move', 'crash'] as const)(
  'with two limits, a call without a cost loses no counts in a %s',
  (event) => rules.unusedBucketSpoilsNoCopies(event),
);
it('an owner that is closed and started again gets its counts back', rules.restartedOwnerPulls);
it(
  'a successor that was disconnected gets the counts that it has missed',
  rules.successorCatchesUp,
);
it('an owner that was cut off does not bring its old count back', rules.returningOwnerYields);
it('a new owner waits while the previous one may still grant', rules.laggingOwnerIsAwaited);
it('it also waits for the owner of an earlier view', rules.ownerOfAnEarlierViewIsAwaited);
it('it also waits while pages of counts keep arriving', rules.manyPagesAreAwaited);
it("copies do not evict a node's own keys", rules.copiesEvictNoKeys);

const COPY = ['api', 86_400_000, 'key', 1.5, 20, 3, 7, 9.5];

it.each(
  COPY.flatMap((_, field) => [null, -1, {}, Number.NaN].map((value) => [field, value] as const)),
)('a copy whose field %i is %o is rejected', (field, value) => {
  expect(() => decodeHandoverRequest({ type: 'push', copies: [COPY] })).not.toThrow();
  const copies = [COPY.with(field, value as never)];
  expect(() => decodeHandoverRequest({ type: 'push', copies })).toThrow();
  expect(() => decodeHandoverResponse({ type: 'last', copies, isReleased: true })).toThrow();
});
