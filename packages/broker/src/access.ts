/** For a server of the journal that enforces grants. It loads none of the broker's other code. */
export {
  type BrokerNeed,
  isStepOfConsumer,
  isStepOfQueueDeletion,
  needOfAppend,
  needOfRegistration,
  needOfStream,
  type ReceivedWrite,
} from './stream-access.ts';
export { CATALOG } from './stream-names.ts';
