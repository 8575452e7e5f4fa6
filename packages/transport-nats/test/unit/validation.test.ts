import { systemClock } from '@ds/clock';
import { sweepValidation } from '@ds/internal/sweep';
import type { NodeConnectionOptions } from '@nats-io/transport-node';
import { expect, it } from 'vitest';
import * as exported from '../../src/index.ts';
import { resolveOptions } from '../../src/options.ts';

const valid = () => ({
  self: 'a',
  cluster: 'orders',
  key: new Uint8Array(16),
  servers: ['nats://127.0.0.1:1'],
  connect: { user: 'a' } as NodeConnectionOptions,
  accept: () => true,
  // Not a plain object, so that the sweep does not mutate the clock's fields.
  clock: Object.create(systemClock) as typeof systemClock,
  heartbeatIntervalMs: 100,
  deadAfterMs: 300,
  maxMessageBytes: 1_000,
  maxQueuedBytes: 2_000,
  onHandlerError: () => {},
  onProblem: () => {},
  signal: AbortSignal.abort(),
});

sweepValidation(exported, {
  // Only its validation is called, because a mutated address must not be dialled.
  openNatsTransport: { args: () => [valid()], call: resolveOptions, anyKey: ['0.connect'] },
  natsPermissions: { args: () => [{ cluster: 'orders', self: 'a' }] },
  NatsTransportError: 'thrown by the package, not made by its users',
});

it.each<[string, unknown]>([
  ['servers', undefined],
  ['servers', []],
  ['servers', ''],
  ['servers', 'nats://'],
  ['servers', '127.0.0.1:1,127.0.0.1:2'],
  ['servers', 'ws://127.0.0.1:1'],
  ['servers', 'nats://user:hunter2@127.0.0.1:1'],
  ['servers', ['nats://user:hunter2@127.0.0.1:1']],
  ['key', 'hunter2'],
  ['connect', { pass: 'hunter2', waitOnFirstConnect: true }],
  ['accept', async () => false],
  ['self', '\ud800'],
  ['cluster', 'é'.repeat(65)],
  ['deadAfterMs', 199],
  ['maxQueuedBytes', 999],
])('rejects %s: %j without revealing a secret', async (name, value) => {
  const error = await exported.openNatsTransport({ ...valid(), [name]: value }).catch((e) => e);
  expect(error.message).toContain(`openNatsTransport: ${name} must be`);
  expect(error.message).not.toContain('hunter2');
});

it.each([
  [{ servers: 'nats://127.0.0.1:1,nats://127.0.0.1:2' }, 'comma-separated list; pass an array'],
  [{ servers: 'ws://127.0.0.1:1' }, 'another scheme'],
  [{ servers: 'nats://a:b@127.0.0.1:1' }, 'credentials; pass them in connect'],
  [{ key: 'secret' }, 'at least 16 bytes, got 6'],
  [{ connect: { user: 'a', password: 'b' } }, "no option 'password'; use pass"],
])('names the mistake in %j', (options, message) => {
  expect(() => resolveOptions({ ...valid(), ...options })).toThrow(message);
});

it.each(['localhost', '127.0.0.1:1', 'tls://localhost:1/', 'nats://[::1]:1'])(
  'accepts the address %s',
  (servers) => expect(resolveOptions({ ...valid(), servers }).servers).toEqual([servers]),
);

it('an undefined accept is refused, because it would admit every node', () => {
  const options = { ...valid(), accept: undefined as never };
  expect(() => resolveOptions(options)).toThrow('accept is undefined');
});
