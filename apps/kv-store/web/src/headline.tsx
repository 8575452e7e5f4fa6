/** A one-sentence summary of the cluster's state, and four key figures. */
import type { DemoState } from '../../src/demo/state.ts';
import { count, duration } from './format.ts';
import { summarize } from './summary.ts';

const RECENT_SAMPLES = 4;

export function Headline({ state }: { state: DemoState }) {
  const { title, tone, detail } = summarize(state);
  // An average would go on showing writes for seconds after the majority is lost.
  const recent = state.samples.slice(tone === 'bad' ? -1 : -RECENT_SAMPLES);
  const mean = (pick: (sample: (typeof recent)[number]) => number): number =>
    recent.length === 0 ? 0 : recent.reduce((sum, one) => sum + pick(one), 0) / recent.length;
  const latencies = recent.flatMap((one) => (one.putP50Ms === null ? [] : [one.putP50Ms]));
  const writes = mean((one) => one.putsPerSecond + one.batchesPerSecond);
  const { elections } = state;
  return (
    <section class="headline">
      <div aria-live="polite">
        <h1 class={tone}>{title}</h1>
        <p>{detail}</p>
      </div>
      <dl>
        <Figure name="writes" value={count(Math.round(writes))} unit="/s" />
        <Figure
          name="reads"
          value={count(Math.round(mean((one) => one.readsPerSecond)))}
          unit="/s"
        />
        <Figure name="median put" value={latencies.length ? duration(median(latencies)) : '–'} />
        <Figure
          name={elections.count > 1 ? 'median failover' : 'failover'}
          value={elections.count === 0 ? '–' : duration(elections.p50Ms)}
        />
      </dl>
    </section>
  );
}

function Figure({ name, value, unit = '' }: { name: string; value: string; unit?: string }) {
  const [number, ownUnit = unit] = value.split(' ');
  return (
    <div>
      <dt>{name}</dt>
      <dd>
        {number}
        <small>{ownUnit}</small>
      </dd>
    </div>
  );
}

function median(values: readonly number[]): number {
  return [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0;
}
