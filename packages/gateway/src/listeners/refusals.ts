/** The limits that a listener enforces before a request reaches the pipeline, on either protocol. */
import { maxHeaderSize } from 'node:http';

export type Refusal = 'headers' | 'time' | 'connections' | 'flowControl';
export type OnRefusal = (refusal: Refusal, address: string | undefined) => void;

/** The reason for each refusal, with the setting that changes it. */
export const REFUSALS: Readonly<Record<Refusal, string>> = {
  headers: `its headers exceed ${maxHeaderSize} bytes; Node's --max-http-header-size raises the limit`,
  time: 'its request took longer than headersTimeoutMs or requestTimeoutMs',
  connections: 'the listener has maxConnections open connections',
  flowControl: 'it keeps uploading without acknowledging the HTTP/2 settings',
};
