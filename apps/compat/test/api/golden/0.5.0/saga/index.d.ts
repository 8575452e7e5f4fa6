import { A as ReversibleTransactionOptions, B as RetryPolicy, C as Ending, D as FallbackOptions, E as DecidedSaga, F as Typed, H as StepContext, I as With, L as Context, M as SignalOptions, N as StepOptions, O as FanOutOptions, P as TransactionOptions, R as Definition, S as State, T as SagaEvent, U as TransactionContext, V as SagaIdentity, _ as Entry, a as Run, b as StepProgress, c as SignalWithStartOptions, d as NextTime, f as RunStatus, g as SagaErrorOptions, h as SagaErrorCode, i as ListOptions, j as Saga, k as ReversibleStepOptions, l as WaitOptions, m as SagaError, n as HistoryEntry, o as SagaName, p as replay, r as HistoryOptions, s as Sagas, t as CloseOptions, u as StepSpan, v as RunIndex, w as RecordedError, x as toMermaid, y as SagaProgress, z as Outcome } from "./sagas-DRk0o_mS.js";
import { n as openSagas, t as SagasOptions } from "./open-sagas-BPH_wLyf.js";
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
export { type Choreography, type ChoreographyOptions, type CloseOptions, type Context, Cue, type DecidedSaga, type Definition, type Ending, type Entry, type FallbackOptions, type FanOutOptions, type HistoryEntry, type HistoryOptions, type ListOptions, type NextTime, NonRetryableError, NonRetryableError as Refusal, type Outcome, Progressed, type Reaction, type RecordedError, type RetryPolicy, type ReversibleStepOptions, type ReversibleTransactionOptions, type Run, type RunIndex, type RunStatus, type Saga, SagaError, type SagaErrorCode, type SagaErrorOptions, type SagaEvent, type SagaIdentity, type SagaName, type SagaOptions, type SagaProgress, type Sagas, type SagasOptions, type SignalOptions, type SignalWithStartOptions, type State, type StepContext, type StepOptions, type StepProgress, type StepSpan, type TransactionContext, type TransactionOptions, type Trigger, type WaitOptions, choreography, openSagas, replay, saga, toMermaid };
