/**
 * What `@ds/cluster` needs to enforce grants on a journal. It loads none of the broker's other code,
 * and may change in any release.
 */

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
