/** The contents of the message that the visitor has clicked. */
import { useEffect, useRef } from 'preact/hooks';
import type { Message } from '../../src/recording.ts';
import { seconds } from './playback.ts';

export function Inspector({ message, close }: { message: Message; close(): void }) {
  const { text, tone, from, to, sentMs, dueMs, isLost, meaning, fields } = message;
  const card = useRef<HTMLElement>(null);
  // On a narrow screen, the card is below the controls.
  useEffect(() => void card.current?.scrollIntoView({ block: 'nearest' }), [message]);
  useEffect(() => {
    const onKey = ({ key }: KeyboardEvent): void => {
      if (key === 'Escape') close();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  });
  return (
    <section ref={card} class={`card inspector ${tone}`} aria-label="Message" aria-live="polite">
      <button
        type="button"
        class="close"
        aria-label="Close the message"
        title="Close (Esc)"
        onClick={close}
      >
        ✕
      </button>
      <h2>
        <span class="kind">{text}</span> from {from} to {to}
      </h2>
      <small>
        Sent at {seconds(sentMs)}, {isLost ? 'and lost' : `delivered at ${seconds(dueMs)}`}
      </small>
      {meaning && <p>{meaning}</p>}
      <dl>
        {fields.map(([name, value], index) => (
          <div key={index}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}
