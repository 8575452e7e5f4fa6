/**
 * Reads a request body within a per-request limit and a shared budget (memory-budget.ts).
 *
 * Cost: a single-chunk body is not copied, and a body of announced length does not wait for the
 * stream's `end` event.
 */
import type { IncomingMessage } from 'node:http';
import { KvError } from '../errors.ts';
import type { MemoryBudget } from './memory-budget.ts';

export interface BodyLimits {
  readonly maxBodyBytes: number;
  /** The budget for partly received bodies. */
  readonly memory: MemoryBudget;
}

/** @throws {KvError} `KV_TOO_LARGE`, `KV_OVERLOADED`, or `KV_BAD_REQUEST` for a truncated body. */
export function readBody(
  request: IncomingMessage,
  { maxBodyBytes, memory }: BodyLimits,
): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const { socket } = request;
    const announced = Number(request.headers['content-length'] ?? 0);
    if (announced > maxBodyBytes) throw tooLarge(maxBodyBytes);
    const chunks: Buffer[] = [];
    let bytes = 0;
    let settled = false;
    const settle = (error?: KvError): void => {
      settled = true;
      memory.release(socket);
      if (error !== undefined) reject(error);
      else resolve(chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks, bytes));
    };
    request.on('data', (chunk: Buffer) => {
      if (settled) return;
      bytes += chunk.length;
      if (bytes > maxBodyBytes) return settle(tooLarge(maxBodyBytes));
      if (!memory.reserve(socket, chunk.length)) return settle(overloaded());
      chunks.push(chunk);
      if (bytes === announced) settle();
    });
    request.on('end', () => {
      if (!settled) settle();
    });
    request.on('close', () => {
      if (!settled) settle(new KvError('KV_BAD_REQUEST', 'the body is truncated'));
    });
    request.on('error', (cause) => {
      if (!settled) settle(new KvError('KV_BAD_REQUEST', 'the body could not be read', { cause }));
    });
  });
}

function tooLarge(maxBodyBytes: number): KvError {
  return new KvError('KV_TOO_LARGE', `a body must have at most ${maxBodyBytes} bytes`);
}

function overloaded(): KvError {
  const text = 'too many request bytes are being received; retry later';
  return new KvError('KV_OVERLOADED', text, { retryAfterMs: 1_000 });
}
