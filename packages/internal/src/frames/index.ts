export type { Codec, Packed } from './codec.ts';
export { FrameReader } from './frame-reader.ts';
export {
  FrameWriter,
  MAX_CHANNEL_BYTES,
  MAX_NUMBERED_CHANNELS,
  SLAB_BYTES,
} from './frame-writer.ts';
export { Loopback, type LoopbackOptions } from './loopback.ts';
export { MsgpackReader } from './msgpack-reader.ts';
export { type FrameFault, ProtocolError } from './protocol-error.ts';
