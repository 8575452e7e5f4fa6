/**
 * Accounts whose events record the state they were decided on, so that a stale decision is
 * detectable from the journal alone.
 */
import {
  type Aggregate,
  type AggregateOptions,
  aggregate,
  type Projection,
  projection,
  type Source,
} from '../../src/index.ts';

export interface Moved {
  readonly type: 'moved';
  readonly amount: number;
  /** The balance and event count at the time of the decision. */
  readonly balance: number;
  readonly count: number;
}

export interface Account {
  /** In the unit of the application version that produced this state. */
  readonly sum: number;
  readonly count: number;
}

export type AccountKind = Aggregate<Account, number, Moved>;

/** A rejection that records the state it was based on. */
export class TooLittle extends Error {
  readonly balance: number;
  readonly count: number;

  constructor({ balance, count }: { balance: number; count: number }) {
    super(`only ${balance} left`);
    this.balance = balance;
    this.count = count;
  }
}

const decideIn =
  (unit: number) =>
  (amount: number, { sum, count }: Account): readonly Moved[] => {
    const balance = sum / unit;
    if (amount === 0) return [];
    if (balance + amount < 0) throw new TooLittle({ balance, count });
    const moved: Moved = { type: 'moved', amount, balance, count };
    // Some commands produce two events.
    if (amount % 5 !== 0) return [moved];
    return [moved, { type: 'moved', amount: 1, balance: balance + amount, count: count + 1 }];
  };

/** Two application versions with incompatible states. */
const VERSIONS: readonly Pick<
  AggregateOptions<Account, number, readonly Moved[]>,
  'decide' | 'evolve'
>[] = [
  {
    decide: decideIn(1),
    evolve: ({ sum, count }, { amount }) => ({ sum: sum + amount, count: count + 1 }),
  },
  {
    decide: decideIn(100),
    evolve: ({ sum, count }, { amount }) => ({ sum: sum + 100 * amount, count: count + 1 }),
  },
];

export function accountOf(name: string, version: number): AccountKind {
  const initialState: Account = { sum: 0, count: 0 };
  return aggregate(name, { initialState, ...VERSIONS[version]!, snapshotEvery: 3 });
}

/** The read model entry of an account. */
export interface Entry {
  readonly sum: number;
  readonly count: number;
}

export function entriesOf(
  name: string,
  of: Source<Moved> | readonly Source<Moved>[],
  inline: boolean,
): Projection<Entry> {
  return projection(name, {
    of,
    inline,
    initialValue: { sum: 0, count: 0 } as Entry,
    project: (model, { amount }, { aggregate: kind, id }) => {
      model.update(`${kind}/${id}`, ({ sum, count }) => ({ sum: sum + amount, count: count + 1 }));
    },
    forget: (model, { aggregate: kind, id }) => model.delete(`${kind}/${id}`),
  });
}
