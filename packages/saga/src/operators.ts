export { countSagaRequests, type SagaRequestCounts, sagaCounter } from './operators/counter.ts';
export {
  type IncomingRequest,
  type OperatorOptions,
  type OutgoingResponse,
  operatorFetch,
  operatorPage,
} from './operators/operator-page.ts';
