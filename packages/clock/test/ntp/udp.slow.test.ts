/** The client over real UDP, against private servers on loopback. */
import { spawn } from 'node:child_process';
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { ntpSource } from '../../src/ntp.ts';
import { responseTo } from './packets.ts';

const UNPACKED = new URL('../../../../.ds/programs-chrony/usr/sbin/chronyd', import.meta.url);
const CHRONYD = [fileURLToPath(UNPACKED), '/usr/sbin/chronyd'].find((path) => existsSync(path));
const PATIENT = { timeout: 60_000, interval: 50 };

async function listen(): Promise<{ socket: Socket; port: number }> {
  const socket = createSocket('udp4').bind(0, '127.0.0.1');
  await once(socket, 'listening');
  return { socket, port: socket.address().port };
}

/** Starts a chronyd that has no upstream server and, with `-x`, never touches the system clock. */
async function startChrony(...directives: string[]): Promise<string> {
  if (CHRONYD === undefined) throw new Error('there is no chronyd; .ci/run unpacks it');
  const { socket, port } = await listen();
  await new Promise<void>((resolve) => socket.close(resolve));
  const folder = mkdtempSync(join(tmpdir(), 'chrony-'));
  const settings = [
    ...[`port ${port}`, 'bindaddress 127.0.0.1', 'allow 127.0.0.1'],
    ...['cmdport 0', 'bindcmdaddress /', `pidfile ${join(folder, 'pid')}`, ...directives],
  ];
  const file = join(folder, 'chrony.conf');
  writeFileSync(file, `${settings.join('\n')}\n`);
  const flags = ['-x', '-d', '-4', '-U', '-u', userInfo().username, '-L', '2', '-f', file];
  const child = spawn(CHRONYD, flags, { stdio: ['ignore', 'ignore', 'inherit'] });
  const exited = once(child, 'exit');
  onTestFinished(async () => {
    child.kill();
    await exited;
    rmSync(folder, { recursive: true });
  });
  return `127.0.0.1:${port}`;
}

/** The system's time minus its monotonic time, within 0.05 ms: found as `Date.now()` ticks. */
function wallMinusMonotonicMs(): number {
  for (;;) {
    const beforeMs = performance.now();
    const [first, second] = [Date.now(), Date.now()];
    if (second > first && performance.now() - beforeMs < 0.05) return second - beforeMs;
  }
}

describe.skipIf(CHRONYD === undefined && process.env.CI !== 'true')('against chrony', () => {
  it('the estimated interval contains the time that both share', async () => {
    const servers = [await startChrony('local stratum 8')];
    const source = ntpSource({ servers, samples: 32, spacingMs: 0 });
    const { earliestMs, latestMs, heardAtMs } = await vi.waitFor(() => source.measure(), PATIENT);
    const trueMs = heardAtMs + wallMinusMonotonicMs();
    // A busy machine only widens the interval. The margin is for the error of `trueMs` itself.
    expect(earliestMs).toBeLessThan(trueMs + 0.5);
    expect(latestMs).toBeGreaterThan(trueMs - 0.5);
  });

  it('a server without a time source is rejected', async () => {
    const source = ntpSource({ servers: [await startChrony()], samples: 1 });
    await vi.waitFor(() => expect(source.measure()).rejects.toThrow(/: unsynchronized/), PATIENT);
  });
});

it('stray datagrams are counted, and do not end the wait for the response', async () => {
  const { socket, port } = await listen();
  onTestFinished(() => void socket.close());
  socket.on('message', (request, from) => {
    const forged = responseTo(new Uint8Array(48), {
      receivedMs: 1,
      stratum: 0,
      referenceId: 'DENY',
    });
    const genuine = responseTo(request, { receivedMs: 2e12 });
    for (const packet of [Uint8Array.of(1), forged, genuine])
      socket.send(packet, from.port, from.address);
  });
  const source = ntpSource({ servers: [`127.0.0.1:${port}`], samples: 1, timeoutMs: 60_000 });
  const { earliestMs, latestMs } = await source.measure();
  expect(earliestMs).toBeGreaterThan(2e12 - 1);
  expect(latestMs).toBeGreaterThan(2e12);
  expect(source.status()).toMatchObject([{ state: 'ok', rejected: 2 }]);
});

it('a server that never answers is unreachable', async () => {
  const { socket, port } = await listen();
  onTestFinished(() => void socket.close());
  const source = ntpSource({ servers: [`127.0.0.1:${port}`], samples: 1, timeoutMs: 20 });
  await expect(source.measure()).rejects.toThrow(/: unreachable/);
});
