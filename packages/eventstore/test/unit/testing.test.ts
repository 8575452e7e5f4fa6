import { expect, it } from 'vitest';
import { aggregate } from '../../src/index.ts';
import { given } from '../../src/testing.ts';

const account = aggregate('account', {
  initialState: { balance: 0 },
  decide: ({ amount }: { readonly amount: number }, { balance }) => {
    if (balance + amount < 0) throw new Error(`only ${balance} left`);
    return amount === 0 ? [] : { type: 'moved', amount };
  },
  evolve: ({ balance }, event: { readonly type: string; readonly amount: number }) => {
    return { balance: balance + event.amount };
  },
});
const moved = (amount: number) => ({ type: 'moved', amount }) as const;

it('correct expectations pass', () => {
  given(account).when({ amount: 40 }).thenEvents(moved(40)).thenState({ balance: 40 });
  given(account, moved(40)).when({ amount: 0 }).thenEvents();
  given(account, moved(40), moved(2)).when({ amount: -50 }).thenRefused('only 42');
  given(account)
    .when({ amount: -1 })
    .thenRefused(/^only 0 left$/);
});

it('a wrong expectation throws and shows the actual value', () => {
  const outcome = given(account, moved(40)).when({ amount: 2 });
  expect(() => outcome.thenEvents(moved(3))).toThrow('expected [{"type":"moved","amount":3}], got');
  expect(() => outcome.thenEvents()).toThrow('got [{"type":"moved","amount":2}]');
  expect(() => outcome.thenEvents(moved(2), moved(2))).toThrow('unexpected events');
  expect(() => outcome.thenState({ balance: 41 })).toThrow('{"balance":42}');
  expect(() => outcome.thenRefused()).toThrow('not rejected');
  const refused = given(account).when({ amount: -2 });
  expect(() => refused.thenEvents()).toThrow('only 0 left');
  expect(() => refused.thenState({ balance: 0 })).toThrow('only 0 left');
  expect(() => refused.thenRefused('no money')).toThrow('different reason');
});

it('an asynchronous decide is rejected, as in the event store', () => {
  const late = aggregate('late', {
    initialState: 0,
    // @ts-expect-error: the compiler refuses it, too
    decide: async () => ({ type: 'decided' }),
    evolve: (state) => state + 1,
  });
  given(late).when(undefined).thenRefused('must be synchronous, got a promise');
});
