export { ReplayWindow } from '../collections/replay-window.ts';
export {
  CallChannel,
  type CallChannelOptions,
  type CallFailure,
  type CallMessage,
  callDecoder,
  fitting,
} from './call-channel.ts';
export * from './kv-errors.ts';
export { type Session, Sessions } from './sessions.ts';
export * from './shapes.ts';
