/** The planted bug: its switch, its source, and the result of the search. */

import type { Hunt } from '../../src/bug-search.ts';
import { formatLink, MAX_SEED, type Plan, sizeOf } from '../../src/link.ts';
import source from '../../src/planted-bug.ts?raw';

interface Props {
  readonly plan: Plan;
  readonly hunt: Hunt | undefined;
  readonly isSearching: boolean;
  replay(plan: Plan): void;
}

export function BugCard({ plan, hunt, isSearching, replay }: Props) {
  const { scenario, seed, isBugRemoved } = plan;
  const isShown = (other: Plan): boolean =>
    formatLink({ plan: other }) === formatLink({ plan: { ...plan, isBugRemoved: false } });
  return (
    <section class="card bug">
      <h2>{isSearching ? 'Searching for the bug…' : 'The planted bug'}</h2>
      {hunt && !isSearching && (
        <>
          <p>
            Found after {hunt.seeds} {hunt.seeds === 1 ? 'seed' : 'seeds'}, and shrunk in{' '}
            {hunt.runs} more runs.
          </p>
          <div class="actions">
            {(['original', 'shrunk'] as const).map((name) => (
              <button
                key={name}
                type="button"
                aria-pressed={isShown(hunt[name])}
                onClick={() => replay({ ...hunt[name], isBugRemoved })}
              >
                {name === 'original' ? 'As found' : 'Shrunk'}
                <small>{sizeOf(hunt[name])}</small>
              </button>
            ))}
          </div>
        </>
      )}
      <fieldset class="actions" disabled={isSearching}>
        <label>
          <input
            type="checkbox"
            checked={!isBugRemoved}
            onChange={() => replay({ ...plan, isBugRemoved: !isBugRemoved })}
          />{' '}
          Bug switched on
        </label>
        <button
          type="button"
          onClick={() => replay({ scenario, seed: (seed + 1) % (MAX_SEED + 1) })}
        >
          Search again
        </button>
      </fieldset>
      <details>
        <summary>The code of the bug</summary>
        <pre>
          {source
            .slice(source.indexOf('  let confirmedTerm'), source.indexOf('  return new Proxy'))
            .replace(/^ {2}/gm, '')}
        </pre>
      </details>
    </section>
  );
}
