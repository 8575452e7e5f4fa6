/**
 * An aggregate is what one decision needs to know: an order, an account, a cart.
 *
 * It is a pair of pure functions. `decide` turns a command and the state into events, or refuses by
 * throwing; `evolve` turns a state and an event into the next state. Neither knows of a store.
 *
 * Source: J. Chassaing, "Functional Event Sourcing Decider" (2021).
 */
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  frozenCopy,
  integer,
  object,
  required,
  requireSync,
  show,
  type Validator,
  validator,
  word,
} from '@ds/internal';
import type { JournalRecord } from '@ds/journal';
import { type DomainEvent, readEvent, type Upcaster, type Upcasters } from './stored-event.ts';

type OneOrMore = DomainEvent | readonly DomainEvent[];

/** What `decide` may lead to: its events follow from what it returns, and are named nowhere else. */
type EventIn<Decided> = Decided extends readonly (infer Event extends DomainEvent)[]
  ? Event
  : Extract<Decided, DomainEvent>;

/** `T`, where the compiler does not look for what it is. */
type Settled<T> = [T][T extends unknown ? 0 : never];

export interface AggregateOptions<State, Command, Decided extends OneOrMore> {
  /** Before the first event. What JSON can hold, as every state. */
  readonly initialState: State;
  /**
   * Returns what happens, `[]` for nothing, or throws to refuse. It is called again when somebody
   * else was faster, so it changes nothing, and neither waits nor asks for time or chance: put what
   * it needs into the command.
   */
  decide(command: Command, state: State): Decided;
  /** Returns the next state, and changes neither the old one nor the event. */
  evolve(state: State, event: EventIn<Settled<Decided>>): State;
  /**
   * For each type whose events have changed their shape: functions from the first shape to the
   * second, from the second to the third, and so on. Old events stay as they are, and pass through
   * these when they are read. One that returns another type renames the event.
   */
  readonly upcast?: Readonly<Record<string, readonly Upcaster[]>> | undefined;
  /** After so many events the state is kept, so that older ones need not be read. @default 100 */
  readonly snapshotEvery?: number | undefined;
  /**
   * Raise it when `evolve` gives other states although its own text is the same, since a function
   * that it calls has changed: snapshots of another revision are not used.
   * @default 0
   */
  readonly revision?: number | undefined;
}

/** Where events of a type come from: what projections are told. */
export interface Source<Event extends DomainEvent = DomainEvent> {
  readonly name: string;
  /** An event as the program knows it today, whatever shape it was stored in. */
  readonly read: (record: JournalRecord) => Event;
}

/** Made by {@link aggregate}. */
export interface Aggregate<State, Command, Event extends DomainEvent> extends Source<Event> {
  readonly initialState: State;
  readonly decide: (command: Command, state: State) => Event | readonly Event[];
  readonly evolve: (state: State, event: Event) => State;
  readonly upcasters: Upcasters;
  readonly snapshotEvery: number;
  readonly revision: number;
}

/** The events of an aggregate, or of several: `EventOf<typeof order>`. */
export type EventOf<Sources> = Sources extends readonly (infer One)[]
  ? EventOf<One>
  : Sources extends Source<infer Event>
    ? Event
    : never;

/** What a command has led to. */
export interface Decision<State, Event> {
  readonly events: readonly Event[];
  readonly state: State;
}

/** The category of its streams, and so without the slash that ends one. */
const shortName = word(100);
export const sourceName: Validator<string> = validator(
  `${shortName.words}, and without a slash`,
  (value) => shortName.accepts(value) && !(value as string).includes('/'),
  'string',
);

const functions = object<Aggregate<unknown, never, DomainEvent>>('', 'decide', 'evolve', 'read');
export const aggregateKind: Validator<Aggregate<unknown, never, DomainEvent>> = validator(
  'an aggregate, made by aggregate()',
  (value) => functions.accepts(value) && sourceName.accepts((value as Source).name),
);

const something: Validator = validator('what JSON can hold', (value) => value !== undefined);
const upcasterLists: Validator<Readonly<Record<string, readonly Upcaster[]>>> = validator(
  'an object with a list of functions for each type',
  (value) =>
    Object.prototype.toString.call(value) === '[object Object]' &&
    Object.values(value as object).every((list) => {
      return Array.isArray(list) && list.every((each) => typeof each === 'function');
    }),
);

const FIELDS: Fields<AggregateOptions<unknown, never, OneOrMore>> = {
  initialState: required(something),
  decide: required(callable),
  evolve: required(callable),
  upcast: upcasterLists,
  snapshotEvery: integer(1),
  revision: integer(0),
};

/**
 * Defines an aggregate. The events of `order` number 17 are the stream `order/17` of the journal.
 * @param name names all of its kind, and stays for ever
 */
export function aggregate<State, Command, const Decided extends OneOrMore>(
  name: string,
  options: AggregateOptions<State, Command, Decided>,
): Aggregate<State, Command, EventIn<Decided>> {
  type Event = EventIn<Decided>;
  argument('aggregate: the name', name, sourceName);
  const given = checkOptions<object>('aggregate', options, FIELDS) as typeof options;
  const { upcast = {}, snapshotEvery = 100, revision = 0 } = given;
  // The same functions, told in terms of the events alone.
  const { decide, evolve } = given as unknown as Aggregate<State, Command, Event>;
  const initialState = frozenCopy('aggregate: initialState', given.initialState);
  const upcasters = new Map(Object.entries(upcast));
  const read = (record: JournalRecord): Event => readEvent(record, upcasters) as Event;
  return { name, initialState, decide, evolve, read, upcasters, snapshotEvery, revision };
}

/**
 * What a command leads to. An event that `evolve` cannot take is refused here, before anybody
 * stores it.
 */
export function decideOn<State, Command, Event extends DomainEvent>(
  aggregate: Aggregate<State, Command, Event>,
  command: Command,
  state: State,
): Decision<State, Event> {
  const who = `decide of '${aggregate.name}'`;
  const advice = 'await before you execute, and put what you have learned into the command';
  const decided = requireSync(who, aggregate.decide(command, state), advice);
  const list: readonly Event[] = Array.isArray(decided) ? decided : [decided];
  const events = list.map((event) => {
    if (typeof event?.type === 'string') return frozenCopy(`${who}: the event`, event);
    const wanted = "an event, such as { type: 'paid' }, or a list of events; [] for none";
    throw new TypeError(`${who} has to return ${wanted}; got ${show(event)}`);
  });
  let next = state;
  for (const event of events) next = evolveBy(aggregate, next, event);
  return { events, state: frozenState(aggregate, next) };
}

/** The state after one more event, not yet frozen. */
export function evolveBy<State, Event extends DomainEvent>(
  { name, evolve }: Pick<Aggregate<State, never, Event>, 'name' | 'evolve'>,
  state: State,
  event: Event,
): State {
  const next = evolve(state, event);
  if (next !== undefined) return next;
  throw new TypeError(
    `evolve of '${name}' has returned nothing for '${event.type}'; return the state, also where ` +
      'nothing changes',
  );
}

export function frozenState<State>({ name }: { readonly name: string }, state: State): State {
  return frozenCopy(`evolve of '${name}': the state`, state);
}
