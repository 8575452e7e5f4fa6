/** The position in a recording: playing, seeking, and stepping between its moments. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import { meanLatencyMs, type ScenarioInfo } from '../../src/catalog.ts';
import type { Recording } from '../../src/recording.ts';

/** At normal speed, a message is on its way for this long in real time. */
const FLIGHT_MS = 300;
/** A longer gap between frames means that the tab was hidden. */
const MAX_FRAME_MS = 100;

export interface Playback {
  readonly atMs: number;
  readonly isPlaying: boolean;
  readonly speed: number;
  setSpeed(speed: number): void;
  toggle(): void;
  pause(): void;
  /** Pauses at this position. */
  seek(atMs: number): void;
  /** Plays from this position, unless the visitor prefers reduced motion. */
  playFrom(atMs: number): void;
  step(direction: 1 | -1): void;
}

/** The times at which something other than routine traffic happens. */
function momentsOf({ messages, notes, endMs }: Recording): number[] {
  const arrivals = messages.filter(({ tone }) => tone !== 'quiet').map(({ dueMs }) => dueMs);
  const moments = new Set([0, ...arrivals, ...notes.map(({ atMs }) => atMs), endMs]);
  return [...moments].sort((a, b) => a - b);
}

const mayAutoplay = (): boolean => !matchMedia('(prefers-reduced-motion: reduce)').matches;

/** @param isReady false while the recording is being replaced, which holds the position */
export function usePlayback(
  recording: Recording | undefined,
  isReady: boolean,
  info: ScenarioInfo,
  linkedMs: number | undefined,
): Playback {
  const latencyMs = meanLatencyMs(info);
  const [position, setPosition] = useState(linkedMs ?? info.startMs);
  const [wantsPlay, setWantsPlay] = useState(linkedMs === undefined && mayAutoplay());
  const [speed, setSpeed] = useState(1);
  const moments = useMemo(() => (recording ? momentsOf(recording) : []), [recording]);
  const endMs = recording?.endMs ?? Number.POSITIVE_INFINITY;
  const atMs = Math.min(position, endMs);
  const isPlaying = wantsPlay && atMs < endMs;

  useEffect(() => {
    if (!isPlaying || !isReady) return;
    let last: number | undefined;
    let frame = requestAnimationFrame(function advance(now) {
      const elapsedMs = Math.min(now - (last ?? now), MAX_FRAME_MS);
      last = now;
      setPosition((before) => before + (elapsedMs * speed * latencyMs) / FLIGHT_MS);
      frame = requestAnimationFrame(advance);
    });
    return () => cancelAnimationFrame(frame);
  }, [isPlaying, isReady, speed, latencyMs]);

  const moveTo = (toMs: number, plays: boolean): void => {
    setPosition(toMs);
    setWantsPlay(plays);
  };
  return {
    atMs,
    isPlaying,
    speed,
    setSpeed,
    toggle: () => moveTo(atMs < endMs ? Math.floor(atMs) : info.startMs, !isPlaying),
    pause: () => setWantsPlay(false),
    seek: (toMs) => moveTo(toMs, false),
    playFrom: (toMs) => moveTo(toMs, mayAutoplay()),
    step(direction) {
      const next =
        direction > 0
          ? moments.find((each) => each > atMs)
          : moments.findLast((each) => each < atMs);
      moveTo(next ?? atMs, false);
    },
  };
}

export function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(2)} s`;
}
