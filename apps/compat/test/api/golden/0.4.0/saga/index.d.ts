import { A as Saga, B as SagaIdentity, C as RecordedError, D as FanOutOptions, E as FallbackOptions, F as With, H as TransactionContext, I as Context, L as Definition, M as StepOptions, N as TransactionOptions, O as ReversibleStepOptions, P as Typed, R as Outcome, S as Ending, T as DecidedSaga, V as StepContext, _ as RunIndex, a as Run, b as toMermaid, c as WaitOptions, d as RunStatus, f as replay, g as Entry, h as SagaErrorOptions, i as ListOptions, j as SignalOptions, k as ReversibleTransactionOptions, l as StepSpan, m as SagaErrorCode, n as HistoryEntry, o as SagaName, p as SagaError, r as HistoryOptions, s as Sagas, t as CloseOptions, u as NextTime, v as SagaProgress, w as SagaEvent, x as State, y as StepProgress, z as RetryPolicy } from "./sagas-VQ-yNiM0.js";
import { n as openSagas, t as SagasOptions } from "./open-sagas-BfYR1GpX.js";
import { CodedError, TraceContext } from "@ds/internal";
import { Transaction } from "@ds/storage";
import { Journal, StreamWrite } from "@ds/journal";
interface SagaOptions {
    readonly version?: number | undefined;
}
declare function saga<Input = void, Tx = Transaction>(name: string, options?: SagaOptions): Saga<Input, object, Tx>;
interface ChoreographyOptions extends SagaOptions {
    readonly timeoutMs: number;
}
interface Reaction<Input, Result, Extra = unknown> extends ReversibleStepOptions<Input, object, Result, Extra> {
}
interface Trigger<On, Emits> {
    readonly on: On;
    readonly emits: Emits;
}
interface Choreography<Input, Heard> extends Definition, Typed<Input, Omit<Heard, "started">> {
    service<On extends keyof Heard & string, Emits extends string, Result>(name: string, options: Trigger<On, Emits> & Reaction<Heard[On], Result, SagaIdentity>): Choreography<Input, With<Heard, Emits, Result>>;
    service<Result = unknown, Emits extends string = string>(name: string, options: Trigger<keyof Heard & string, Emits>): Choreography<Input, With<Heard, Emits, Result>>;
}
declare function choreography<Input = void>(name: string, options: ChoreographyOptions): Choreography<Input, {
    readonly started: Input;
}>;
declare class NonRetryableError extends CodedError<"REFUSED"> {
    override readonly name = "Refusal";
    constructor(message: string, options?: ErrorOptions);
    static override [Symbol.hasInstance]<E>(this: {
        readonly prototype: E;
    }, value: unknown): value is E;
}
type Cue<On, Emits> = Trigger<On, Emits>;
type Progressed = SagaProgress;
export { type Choreography, type ChoreographyOptions, type CloseOptions, type Context, Cue, type DecidedSaga, type Definition, type Ending, type Entry, type FallbackOptions, type FanOutOptions, type HistoryEntry, type HistoryOptions, type ListOptions, type NextTime, NonRetryableError, NonRetryableError as Refusal, type Outcome, Progressed, type Reaction, type RecordedError, type RetryPolicy, type ReversibleStepOptions, type ReversibleTransactionOptions, type Run, type RunIndex, type RunStatus, type Saga, SagaError, type SagaErrorCode, type SagaErrorOptions, type SagaEvent, type SagaIdentity, type SagaName, type SagaOptions, type SagaProgress, type Sagas, type SagasOptions, type SignalOptions, type State, type StepContext, type StepOptions, type StepProgress, type StepSpan, type TransactionContext, type TransactionOptions, type Trigger, type WaitOptions, choreography, openSagas, replay, saga, toMermaid };
