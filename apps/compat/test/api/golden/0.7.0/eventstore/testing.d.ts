import { o as DomainEvent, t as Aggregate } from "./aggregate-D2j14JoI.js";
interface Given<State, Command, Event> {
    when(command: Command): Outcome<State, Event>;
}
interface Outcome<State, Event> {
    thenEvents(...events: readonly Event[]): Outcome<State, Event>;
    thenState(state: State): Outcome<State, Event>;
    thenRefused(reason?: string | RegExp): void;
}
declare function given<State, Command, Event extends DomainEvent>(aggregate: Aggregate<State, Command, Event>, ...events: readonly Event[]): Given<State, Command, Event>;
export { Given, Outcome, given };
