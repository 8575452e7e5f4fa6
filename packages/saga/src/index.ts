export {
  type Choreography,
  type ChoreographyOptions,
  choreography,
  type Reaction,
  type Trigger,
} from './choreography/choreography.ts';
export type { Ending, RecordedError, SagaEvent } from './core/history.ts';
export type { State } from './core/index-entry.ts';
export { type FunctionSagaOptions, type SagaOptions, saga } from './definition/builder.ts';
export type {
  ChildOptions,
  FunctionSaga,
  PivotCallOptions,
  Received,
  ReceiveOptions,
  SagaContext,
  SagaFunction,
  StepCall,
  StepCallOptions,
  TransactionCallOptions,
} from './definition/function-saga.ts';
export type {
  DecidedSaga,
  FallbackOptions,
  FanOutOptions,
  ReversibleStepOptions,
  ReversibleTransactionOptions,
  Saga,
  SignalOptions,
  StepOptions,
  TransactionOptions,
} from './definition/saga.ts';
export type {
  Context,
  Definition,
  Outcome,
  RetryPolicy,
  SagaIdentity,
  StepContext,
  TransactionContext,
} from './definition/steps.ts';
export * from './deprecated.ts';
export {
  openMemorySagas,
  openSagas,
  redefineSagas,
  type SagasOptions,
} from './driver/open-sagas.ts';
export type { Entry, RunIndex } from './driver/run-index.ts';
export { type RunStatus, replay, replayFunction } from './driver/run-status.ts';
export type {
  CloseOptions,
  HistoryEntry,
  HistoryOptions,
  ListOptions,
  RequestReceipt,
  Run,
  SagaName,
  Sagas,
  SendSignalOptions,
  SignalWithStartOptions,
  StartOptions,
  WaitOptions,
} from './driver/sagas.ts';
export type { NextTime } from './driver/schedule.ts';
export type { RefusedSignals, UnreadSignals } from './driver/signal-status.ts';
export type { StepSpan } from './driver/timeline.ts';
export { SagaError, type SagaErrorCode, type SagaErrorOptions } from './errors.ts';
export { type SagaProgress, type StepProgress, toMermaid } from './mermaid.ts';
export { NonRetryableError } from './non-retryable-error.ts';
