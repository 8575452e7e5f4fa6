/** What other `@ds` packages need from this one. It may change in any release. */

export { redefineSagas } from './api/open-sagas.ts';
export { countSagaRequests, type SagaRequestCounts, sagaCounter } from './api/operators/counter.ts';
