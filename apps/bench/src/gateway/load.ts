/**
 * The origin and the callers, in the contender's process. Both work on raw sockets, so that they
 * need one core and leave the other to the proxy.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '@ds/demo';
import type { RoundReport } from '../bench.ts';
import { MEASURES } from './measures.ts';

export const API_KEY = 'a key for the benchmark';
const CONNECTIONS = 32;
/** The warm-up and the measurement each have at least this many requests. */
const REQUESTS = 10_000;
const DURATION_MS = 1_000;
/** The last byte of a response, which occurs nowhere else in it. */
const END = '~';
const RESPONSE = Buffer.from(
  'HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nCache-Control: public, max-age=3600\r\n' +
    `ETag: "1"\r\nContent-Length: 1024\r\n\r\n${'a'.repeat(1_023)}${END}`,
);

export interface Proxy extends Omit<RoundReport, 'figures'> {
  /** The paths that it serves. `/cached` must come from its cache. */
  readonly paths: readonly ('/proxied' | '/limited' | '/cached')[];
  /** The command of a single process that listens on `port`. */
  command(port: number, origin: number, folder: string): readonly [string, ...string[]];
}

interface Figures {
  readonly perSecond: number;
  readonly cpuMicros: number;
}

/** Measures a proxy, and prints the round's report. */
export async function measureProxy({ paths, command, ...about }: Proxy): Promise<void> {
  let originRequests = 0;
  const origin = createServer({ noDelay: true }, (socket) => {
    // No proxy pipelines, and a request fits one segment.
    socket.on('error', () => socket.destroy());
    socket.on('data', () => {
      originRequests += 1;
      socket.write(RESPONSE);
    });
  });
  await once(origin.listen(0, '127.0.0.1'), 'listening');
  const folder = mkdtempSync(join(tmpdir(), 'gateway-bench-'));
  const port = (await freePorts(1))[0]!;
  const [program, ...args] = command(port, (origin.address() as AddressInfo).port, folder);
  const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'inherit'] });
  const exited = once(child, 'exit');
  const results = new Map<string, Figures>();
  try {
    const isUp = () => fetch(`http://127.0.0.1:${port}/proxied`).then(Boolean, () => false);
    while (child.exitCode === null && !(await isUp())) await sleep(50);
    for (const path of paths) {
      await load(port, path, 0, child.pid!);
      originRequests = 0;
      results.set(path, await load(port, path, DURATION_MS, child.pid!));
      // Health checks account for a few.
      if (originRequests < REQUESTS / 20 !== (path === '/cached')) {
        throw new Error(`${path} caused ${originRequests} requests to the origin`);
      }
    }
  } finally {
    child.kill();
    await exited;
    origin.close();
    rmSync(folder, { recursive: true });
  }
  const proxied = results.get('/proxied')!;
  const limited = results.get('/limited') ?? proxied;
  const hit = results.get('/cached');
  const figures = {
    [MEASURES.proxied]: proxied.perSecond,
    [MEASURES.proxiedCost]: proxied.cpuMicros,
    [MEASURES.limited]: limited.perSecond,
    [MEASURES.limitedCost]: limited.cpuMicros,
    ...(hit && {
      [MEASURES.hit]: hit.perSecond,
      [MEASURES.hitCost]: hit.cpuMicros,
      [MEASURES.hitRatio]: hit.perSecond / proxied.perSecond,
    }),
  };
  console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
}

/** Each connection sends its next request when the response has ended. Only 200 is accepted. */
async function load(port: number, path: string, durationMs: number, pid: number): Promise<Figures> {
  const key = path === '/limited' ? `X-Api-Key: ${API_KEY}\r\n` : '';
  const request = Buffer.from(
    `GET ${path} HTTP/1.1\r\nHost: shop.test\r\nAccept: */*\r\n${key}\r\n`,
  );
  const [beganAt, cpuBefore] = [performance.now(), cpuMicrosOf(pid)];
  let responses = 0;
  const caller = () =>
    new Promise<void>((resolve, reject) => {
      const buffer = Buffer.alloc(8_192);
      let isAtStart = true;
      const callback = (bytes: number): boolean => {
        if (isAtStart && buffer.toString('latin1', 9, 12) !== '200') {
          socket.destroy(new Error(`${path}: ${buffer.toString('latin1', 0, bytes)}`));
        }
        isAtStart = buffer[bytes - 1] === END.charCodeAt(0);
        if (!isAtStart) return true;
        responses += 1;
        if (responses < REQUESTS || performance.now() - beganAt < durationMs) socket.write(request);
        else socket.destroy();
        return true;
      };
      const socket = connect({
        port,
        host: '127.0.0.1',
        noDelay: true,
        onread: { buffer, callback },
      });
      socket.on('end', () => reject(new Error('the proxy closed a connection')));
      socket.on('error', reject).on('close', () => resolve());
      socket.write(request);
    });
  await Promise.all(Array.from({ length: CONNECTIONS }, caller));
  const perSecond = (1_000 * responses) / (performance.now() - beganAt);
  return { perSecond, cpuMicros: (cpuMicrosOf(pid) - cpuBefore) / responses };
}

/** User and system time of all threads, which Linux counts in ticks of 10 ms. */
function cpuMicrosOf(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ');
  return 10_000 * (Number(fields[11]) + Number(fields[12]));
}
