/** The player's buttons, timeline and keyboard shortcuts. */
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Recording } from '../../src/recording.ts';
import { type Playback, seconds } from './playback.ts';

const SPEEDS = [0.25, 0.5, 1, 2, 5];

const ICONS = {
  back: 'M3 3h2v10H3zM13 3v10L6 8z',
  forward: 'M11 3h2v10h-2zM3 3v10l7-5z',
  play: 'M4 2v12l10-6z',
  pause: 'M3 2h4v12H3zM9 2h4v12H9z',
};

function Icon({ name }: { name: keyof typeof ICONS }) {
  return (
    <svg viewBox="0 0 16 16" aria-hidden="true">
      <path d={ICONS[name]} />
    </svg>
  );
}

/**
 * Space plays and pauses, and the left and right arrows step. A click leaves the focus on its control,
 * so Space presses a control only for a visitor who moves the focus with the keyboard.
 */
function useShortcuts({ toggle, step }: Playback): void {
  const usesPointer = useRef(false);
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const target = event.target as HTMLElement;
      if (event.key === 'Tab') usesPointer.current = false;
      if (event.altKey || event.ctrlKey || event.metaKey || target.closest('pre')) return;
      const isForControl =
        !usesPointer.current && target.matches('button, select, summary, [type=checkbox]');
      if (event.key === 'ArrowLeft') step(-1);
      else if (event.key === 'ArrowRight') step(1);
      else if (event.key === ' ' && !isForControl) toggle();
      else return;
      event.preventDefault();
    };
    const listening = new AbortController();
    addEventListener('keydown', onKey, listening);
    addEventListener('pointerdown', () => (usesPointer.current = true), listening);
    return () => listening.abort();
  });
}

export function Controls({
  playback,
  recording,
}: {
  playback: Playback;
  recording: Recording | undefined;
}) {
  const { atMs, isPlaying, speed, setSpeed, toggle, seek, step } = playback;
  useShortcuts(playback);
  const endMs = recording?.endMs ?? 1;
  const marks = recording?.notes.filter(({ kind, tone }) => kind === 'fault' || tone === 'bad');
  return (
    <div class="controls">
      <button type="button" aria-label="Step back" title="Step back (←)" onClick={() => step(-1)}>
        <Icon name="back" />
      </button>
      <button type="button" class="primary" title="Play or pause (Space)" onClick={toggle}>
        <Icon name={isPlaying ? 'pause' : 'play'} />{' '}
        {isPlaying ? 'Pause' : atMs < endMs ? 'Play' : 'Replay'}
      </button>
      <button
        type="button"
        aria-label="Step forward"
        title="Step forward (→)"
        onClick={() => step(1)}
      >
        <Icon name="forward" />
      </button>
      <div class="scrubber">
        <div>
          {marks?.map((note, index) => (
            <i
              key={index}
              class={note.tone}
              title={note.text}
              style={{ left: `${(100 * note.atMs) / endMs}%` }}
            />
          ))}
        </div>
        <input
          type="range"
          aria-label="Simulated time"
          aria-valuetext={isPlaying ? 'playing' : seconds(atMs)}
          max={endMs}
          value={Math.floor(atMs)}
          onInput={({ currentTarget }) => seek(currentTarget.valueAsNumber)}
        />
      </div>
      <span class="time">{seconds(atMs)}</span>
      <select
        aria-label="Speed"
        value={speed}
        onChange={({ currentTarget }) => setSpeed(Number(currentTarget.value))}
      >
        {SPEEDS.map((each) => (
          <option key={each} value={each}>{`${each}×`}</option>
        ))}
      </select>
    </div>
  );
}
