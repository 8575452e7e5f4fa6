/** The limits that a listener enforces before a request reaches the pipeline, on either protocol. */
import { maxHeaderSize } from 'node:http';

/** More than a backend takes by default. balancing/stream-queue.ts lets the others wait. */
export const MAX_STREAMS = 256;
/** Of one HTTP/2 request. Browsers send each cookie as a field of its own. */
export const MAX_HEADER_FIELDS = 2_000;

export type Refusal = 'headers' | 'time' | 'connections' | 'flowControl' | 'frames' | 'lostHeaders';
export type OnRefusal = (refusal: Refusal, address: string | undefined) => void;

/** The reason for each refusal, with the setting that changes it. */
export const REFUSALS: Readonly<Record<Refusal, string>> = {
  headers: `its headers exceed ${maxHeaderSize} bytes; Node's --max-http-header-size raises the limit`,
  time: 'its request took longer than headersTimeoutMs or requestTimeoutMs',
  connections: 'the listener has maxConnections open connections',
  flowControl: 'it keeps uploading without acknowledging the HTTP/2 settings',
  frames: `it keeps opening more than ${MAX_STREAMS} HTTP/2 streams, or has sent invalid frames`,
  lostHeaders: `its HTTP/2 headers took longer than headersTimeoutMs or keepAliveTimeoutMs, were malformed, or had more than ${MAX_HEADER_FIELDS} fields`,
};
