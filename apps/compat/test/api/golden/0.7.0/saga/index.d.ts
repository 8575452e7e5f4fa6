import { A as FallbackOptions, B as Context, C as StepProgress, D as RecordedError, E as Ending, F as SignalOptions, G as StepContext, H as Outcome, I as StepOptions, K as TransactionContext, L as TransactionOptions, M as ReversibleStepOptions, N as ReversibleTransactionOptions, O as SagaEvent, P as Saga, R as Typed, S as SagaProgress, T as State, U as RetryPolicy, V as Definition, W as SagaIdentity, _ as SagaError, a as RequestReceipt, b as Entry, c as Sagas, d as StartOptions, f as WaitOptions, g as NextTime, h as replay, i as ListOptions, j as FanOutOptions, k as DecidedSaga, l as SendSignalOptions, m as RunStatus, n as HistoryEntry, o as Run, p as StepSpan, r as HistoryOptions, s as SagaName, t as CloseOptions, u as SignalWithStartOptions, v as SagaErrorCode, w as toMermaid, x as RunIndex, y as SagaErrorOptions, z as With } from "./sagas-BuTrSWsv.js";
import { i as redefineSagas, n as openMemorySagas, r as openSagas, t as SagasOptions } from "./open-sagas-BS7Y40O1.js";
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
export { type Choreography, type ChoreographyOptions, type CloseOptions, type Context, Cue, type DecidedSaga, type Definition, type Ending, type Entry, type FallbackOptions, type FanOutOptions, type HistoryEntry, type HistoryOptions, type ListOptions, type NextTime, NonRetryableError, NonRetryableError as Refusal, type Outcome, Progressed, type Reaction, type RecordedError, type RequestReceipt, type RetryPolicy, type ReversibleStepOptions, type ReversibleTransactionOptions, type Run, type RunIndex, type RunStatus, type Saga, SagaError, type SagaErrorCode, type SagaErrorOptions, type SagaEvent, type SagaIdentity, type SagaName, type SagaOptions, type SagaProgress, type Sagas, type SagasOptions, type SendSignalOptions, type SignalOptions, type SignalWithStartOptions, type StartOptions, type State, type StepContext, type StepOptions, type StepProgress, type StepSpan, type TransactionContext, type TransactionOptions, type Trigger, type WaitOptions, choreography, openMemorySagas, openSagas, redefineSagas, replay, saga, toMermaid };
