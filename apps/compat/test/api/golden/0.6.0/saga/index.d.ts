import { A as FanOutOptions, B as Definition, C as toMermaid, D as SagaEvent, E as RecordedError, F as StepOptions, G as TransactionContext, H as RetryPolicy, I as TransactionOptions, L as Typed, M as ReversibleTransactionOptions, N as Saga, O as DecidedSaga, P as SignalOptions, R as With, S as StepProgress, T as Ending, U as SagaIdentity, V as Outcome, W as StepContext, _ as SagaErrorCode, a as Run, b as RunIndex, c as SendSignalOptions, d as WaitOptions, f as StepSpan, g as SagaError, h as replay, i as ListOptions, j as ReversibleStepOptions, k as FallbackOptions, l as SignalWithStartOptions, m as RunStatus, n as HistoryEntry, o as SagaName, p as NextTime, r as HistoryOptions, s as Sagas, t as CloseOptions, u as StartOptions, v as SagaErrorOptions, w as State, x as SagaProgress, y as Entry, z as Context } from "./sagas-iZizBYNt.js";
import { n as openSagas, t as SagasOptions } from "./open-sagas-BxQyFZ5P.js";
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
export { type Choreography, type ChoreographyOptions, type CloseOptions, type Context, Cue, type DecidedSaga, type Definition, type Ending, type Entry, type FallbackOptions, type FanOutOptions, type HistoryEntry, type HistoryOptions, type ListOptions, type NextTime, NonRetryableError, NonRetryableError as Refusal, type Outcome, Progressed, type Reaction, type RecordedError, type RetryPolicy, type ReversibleStepOptions, type ReversibleTransactionOptions, type Run, type RunIndex, type RunStatus, type Saga, SagaError, type SagaErrorCode, type SagaErrorOptions, type SagaEvent, type SagaIdentity, type SagaName, type SagaOptions, type SagaProgress, type Sagas, type SagasOptions, type SendSignalOptions, type SignalOptions, type SignalWithStartOptions, type StartOptions, type State, type StepContext, type StepOptions, type StepProgress, type StepSpan, type TransactionContext, type TransactionOptions, type Trigger, type WaitOptions, choreography, openSagas, replay, saga, toMermaid };
