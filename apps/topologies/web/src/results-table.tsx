import type { Snapshot } from '../../src/snapshot.ts';
import { COLUMNS } from '../../src/table.ts';
import {
  promisesFreshReads,
  promisesListedLoss,
  promisesNoLoss,
  type Result,
} from '../../src/verdict.ts';

const GROUPS = [...new Set(COLUMNS.map(({ group }) => group))];

export function ResultsTable({ snapshot }: { snapshot: Snapshot }) {
  const { topologies, results, manualResult, current, mode } = snapshot;
  const placeholder = (name: string): string => {
    if (mode !== 'scripted') return 'not measured: run the comparison again';
    return name === current ? 'measuring now, see below…' : 'waiting';
  };
  return (
    <section class="card results">
      <table>
        <thead>
          <tr class="groups">
            <td />
            {GROUPS.map((name) => (
              <th key={name} colSpan={COLUMNS.filter(({ group }) => group === name).length}>
                {name}
              </th>
            ))}
            <td />
          </tr>
          <tr>
            <th>Topology</th>
            {COLUMNS.map(({ heading, meaning }) => (
              <th key={heading}>
                <span>{heading}</span>
                <small>{meaning}</small>
              </th>
            ))}
            <th>
              Guarantees<small>as the store declares them</small>
            </th>
          </tr>
        </thead>
        <tbody>
          {topologies.map(({ name, title }) => {
            const result = results.find(({ topology }) => topology === name);
            return (
              <tr key={name} data-row={name}>
                <th>{title}</th>
                {result ? (
                  <Figures result={result} />
                ) : (
                  <td class="pending" colSpan={COLUMNS.length + 1}>
                    {placeholder(name)}
                  </td>
                )}
              </tr>
            );
          })}
          {manualResult && (
            <tr data-row="manual">
              <th>
                Your run<small>{manualResult.title}</small>
              </th>
              <Figures result={manualResult} />
            </tr>
          )}
        </tbody>
      </table>
      <small>
        <mark>Highlighted</mark> figures are the price of a topology. During a partition a store
        gives up either consistency or availability (CAP); otherwise it trades consistency against
        latency (PACELC).
      </small>
    </section>
  );
}

function Figures({ result }: { result: Result }) {
  return (
    <>
      {COLUMNS.map(({ heading, text, isCost }) => (
        <td key={heading} data-label={heading}>
          {isCost?.(result) ? <mark>{text(result)}</mark> : text(result)}
        </td>
      ))}
      <Guarantees result={result} />
    </>
  );
}

/** Only a store that promises to keep its writes, and did, gets a tick. */
function Guarantees({ result }: { result: Result }) {
  const { violations, declared, lostWrites, bank } = result;
  if (violations.length > 0) return <td class="broken">✗ {violations.join('; ')}</td>;
  if (!promisesNoLoss(declared)) {
    return (
      <td class="lossy">
        {lostWrites > 0 ? '⚠ lost writes' : 'may lose writes'}
        <small>
          {promisesListedLoss(declared) ? 'allowed, if listed' : 'allowed by last-wins'}
        </small>
      </td>
    );
  }
  return (
    <td class="held">
      ✓ no loss{promisesFreshReads(declared) && ', fresh reads'}
      {bank && <small>constant bank total</small>}
    </td>
  );
}
