/** Batching, heartbeats, failure detection and backpressure, on a manual clock. */
import { ManualClock } from '@ds/clock/memory';
import { nodeCodec } from '@ds/internal/node-codec';
import { describe, expect, it } from 'vitest';
import { FRAME_NUMBER_BYTES, FrameNumbers } from '../../src/connection/frame-numbers.ts';
import { Link } from '../../src/connection/link.ts';
import { FakeSocket } from '../support/fake-network.ts';

/**
 * A socket that completes writes only on request, like TLS, which completes them asynchronously.
 */
class SlowSocket extends FakeSocket {
  readonly #waiting: { bytes: number; sent: (() => void) | undefined }[] = [];

  override send(frame: Buffer, sent?: () => void): void {
    this.sent.push(frame);
    const bytes = FRAME_HEADER_BYTES + frame.length;
    this.bufferedBytes += bytes;
    this.#waiting.push({ bytes, sent });
  }

  letGo(): void {
    for (const { bytes, sent } of this.#waiting.splice(0)) {
      this.bufferedBytes -= bytes;
      sent?.();
    }
  }
}

const FRAME_HEADER_BYTES = 2;

/** The clock of a background tab: time advances, but timers do not fire. */
class BackgroundClock extends ManualClock {
  elapsedMs = 0;

  override monotonic(): number {
    return this.elapsedMs;
  }
}

function link({ clock = new ManualClock(), maxQueuedBytes = 10_000 } = {}) {
  const socket = new SlowSocket();
  const told: string[] = [];
  const received: unknown[] = [];
  const subject = new Link({
    codec: nodeCodec,
    socket,
    clock,
    heartbeatIntervalMs: 100,
    deadAfterMs: 300,
    maxMessageBytes: 1_000,
    maxQueuedBytes,
    deliver: (_, plain) => received.push(plain),
    drained: () => told.push('drained'),
    silent: () => told.push('silent'),
    stuck: () => told.push('stuck'),
  });
  const numbers = new FrameNumbers();
  const hearHeartbeat = (): void => {
    const frame = new Uint8Array(FRAME_NUMBER_BYTES);
    numbers.stamp(frame);
    subject.receive(frame);
  };
  return { clock, socket, told, received, subject, hearHeartbeat };
}

describe('a link', () => {
  it('disconnects a peer that reads nothing, but not one that reads slowly', () => {
    const { clock, socket, told, subject, hearHeartbeat } = link();
    const hear = (ms: number): void => {
      for (let elapsed = 0; elapsed < ms; elapsed += 100) {
        clock.advance(100);
        hearHeartbeat();
      }
    };
    subject.submit('c', 1, 1);
    hear(300);
    socket.letGo();
    subject.submit('c', 2, 1);
    hear(300);
    expect(told).toEqual([]);
    hear(300);
    expect(told[0]).toBe('stuck');
  });

  it('batches the messages of one tick into one frame', () => {
    const { clock, socket, subject } = link();
    for (let i = 0; i < 50; i += 1) expect(subject.submit('c', i, 1)).toBe('queued');
    expect(socket.sent).toEqual([]);
    clock.advance(0);
    expect(socket.sent.length).toBe(1);
    subject.submit('c', 'later', 6);
    clock.advance(0);
    expect(socket.sent.length).toBe(2);
    const there = link();
    for (const frame of socket.sent) there.subject.receive(frame);
    expect(there.received).toEqual([...Array(50).keys(), 'later']);
  });

  it('sends a heartbeat only when idle', () => {
    const { clock, socket, subject } = link();
    clock.advance(100);
    expect(socket.sent.map(({ length }) => length)).toEqual([FRAME_NUMBER_BYTES]);
    socket.letGo();
    subject.submit('c', 1, 1);
    clock.advance(100);
    expect(socket.sent.length).toBe(2);
    socket.letGo();
    clock.advance(100);
    expect(socket.sent.length).toBe(3);
  });

  it('stays up while both sides are idle', () => {
    const clock = new ManualClock();
    const [a, b] = [link({ clock }), link({ clock })];
    for (let ms = 0; ms < 3_000; ms += 10) {
      clock.advance(10);
      for (const [from, to] of [
        [a, b],
        [b, a],
      ] as const) {
        for (const frame of from.socket.sent.splice(0)) to.subject.receive(frame);
        from.socket.letGo();
      }
    }
    expect([...a.told, ...b.told]).toEqual([]);
  });

  it('sends an overdue heartbeat as soon as it receives a frame', () => {
    const clock = new BackgroundClock();
    const { socket, hearHeartbeat } = link({ clock });
    for (const [atMs, heartbeats] of [
      [99, 0],
      [100, 1],
      [150, 1],
      [220, 2],
    ] as const) {
      clock.elapsedMs = atMs;
      hearHeartbeat();
      socket.letGo();
      expect(socket.sent.length).toBe(heartbeats);
    }
  });

  it('declares a peer dead after deadAfterMs of silence, and not before', () => {
    const { clock, socket, told, hearHeartbeat } = link();
    clock.advance(250);
    socket.letGo();
    hearHeartbeat();
    clock.advance(299);
    expect(told).toEqual([]);
    clock.advance(1);
    expect(told).toEqual(['silent']);
  });

  it('reads input that arrived during a pause before declaring a peer dead', () => {
    const { clock, socket, told, hearHeartbeat } = link();
    // The input is queued for the same instant as the liveness timer, but after it.
    clock.setTimer(300, () => hearHeartbeat());
    clock.advance(300);
    socket.letGo();
    expect(told).toEqual([]);
    clock.advance(300);
    expect(told).toEqual(['silent']);
  });

  it('returns saturated at maxQueuedBytes, and emits drained at half of it', () => {
    const { clock, socket, told, subject } = link({ maxQueuedBytes: 2_000 });
    const body = new Uint8Array(500);
    let queued = 0;
    while (subject.submit('c', body, 503) === 'queued') queued += 1;
    expect(queued).toBe(3);
    clock.advance(0);
    expect(subject.submit('c', body, 503)).toBe('saturated');
    expect(socket.bufferedBytes).toBeLessThanOrEqual(2_000);
    expect(told).toEqual([]);
    socket.letGo();
    expect(told).toEqual(['drained']);
    expect(subject.submit('c', body, 503)).toBe('queued');
  });

  it('sends the batched messages immediately on flush', () => {
    const { clock, socket, subject } = link();
    for (let i = 0; i < 3; i += 1) subject.submit('c', i, 1);
    expect(socket.sent.length).toBe(0);
    clock.advance(0);
    expect(socket.sent.length).toBe(1);
    subject.submit('c', 4, 1);
    subject.flush();
    expect(socket.sent.length).toBe(2);
    subject.flush();
    clock.advance(0);
    expect(socket.sent.length).toBe(2);
    subject.submit('c', 5, 1);
    clock.advance(0);
    expect(socket.sent.length).toBe(3);
  });

  it('flushes on stop, and is then unreachable with no timer left', () => {
    const { clock, socket, subject } = link();
    subject.submit('c', 'last words', 11);
    subject.stop();
    subject.stop();
    expect(socket.sent.length).toBe(1);
    expect(subject.submit('c', 1, 1)).toBe('unreachable');
    expect(clock.pendingTimers).toBe(0);
  });
});
