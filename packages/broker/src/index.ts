export {
  type AssignOptions,
  type Broker,
  type BrokerOptions,
  type BrokerStatus,
  openBroker,
  type TopicInfo,
  type TopicOptions,
} from './broker.ts';
export { BrokerError, type BrokerErrorCode, type BrokerErrorOptions } from './errors.ts';
export type { PartitionHandler } from './group/member.ts';
export * from './queue/index.ts';
export { NonRetryableError } from './queue/non-retryable-error.ts';
export type { ConsumeOptions, Consumer, MessageHandler } from './topic/consumer.ts';
export type { ConsumeContext } from './topic/effects.ts';
export type { StartPosition } from './topic/log.ts';
export type { Message, NewMessage } from './topic/messages.ts';
export type { StreamJobStatus } from './topic/stream-jobs.ts';
export type {
  GroupStatus,
  PartitionOffsets,
  Published,
  Topic,
  TopicCompaction,
  TopicReadOptions,
  TopicRetention,
} from './topic/topic.ts';
