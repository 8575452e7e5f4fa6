import { CodedError } from "@ds/internal";
import { JournalRecord } from "@ds/journal";
type EventStoreErrorCode = "EVENTSTORE_UNREADABLE_EVENT" | "EVENTSTORE_EVENTS_REMOVED" | "EVENTSTORE_PROJECTION_FAILED" | "EVENTSTORE_CONFLICT" | "EVENTSTORE_CLOSED";
interface EventStoreErrorOptions extends ErrorOptions {
    readonly stream?: string | undefined;
    readonly version?: number | undefined;
    readonly projection?: string | undefined;
}
declare class EventStoreError extends CodedError<EventStoreErrorCode> {
    protected static override readonly codePrefix = "EVENTSTORE_";
    override readonly name = "EventStoreError";
    readonly stream: string | undefined;
    readonly version: number | undefined;
    readonly projection: string | undefined;
    constructor(code: EventStoreErrorCode, message: string, options?: EventStoreErrorOptions);
}
type Upcaster = {
    upcast(event: unknown): DomainEvent;
}["upcast"];
type Upcasters = ReadonlyMap<string, readonly Upcaster[]>;
interface DomainEvent {
    readonly type: string;
}
type OneOrMore = DomainEvent | readonly DomainEvent[];
type EventIn<Decided> = Decided extends readonly (infer Event extends DomainEvent)[] ? Event : Extract<Decided, DomainEvent>;
type Settled<T> = [
    T
][T extends unknown ? 0 : never];
interface AggregateOptions<State, Command, Decided extends OneOrMore> {
    readonly initialState: State;
    decide(command: Command, state: State): Decided;
    evolve(state: State, event: EventIn<Settled<Decided>>): State;
    readonly upcast?: Readonly<Record<string, readonly Upcaster[]>> | undefined;
    readonly snapshotEvery?: number | undefined;
    readonly revision?: number | undefined;
}
interface Source<Event extends DomainEvent = DomainEvent> {
    readonly name: string;
    readonly read: (record: JournalRecord) => Event;
}
interface Aggregate<State, Command, Event extends DomainEvent> extends Source<Event> {
    readonly initialState: State;
    readonly decide: (command: Command, state: State) => Event | readonly Event[];
    readonly evolve: (state: State, event: Event) => State;
    readonly upcasters: Upcasters;
    readonly snapshotEvery: number;
    readonly revision: number;
}
type EventOf<Sources> = Sources extends readonly (infer One)[] ? EventOf<One> : Sources extends Source<infer Event> ? Event : never;
declare function aggregate<State, Command, const Decided extends OneOrMore>(name: string, options: AggregateOptions<State, Command, Decided>): Aggregate<State, Command, EventIn<Decided>>;
export { aggregate as a, EventStoreError as c, Source as i, EventStoreErrorCode as l, AggregateOptions as n, DomainEvent as o, EventOf as r, Upcaster as s, Aggregate as t, EventStoreErrorOptions as u };
