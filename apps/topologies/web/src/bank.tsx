/** The bank on sharded Raft, and the anomalies of each isolation level on one store. */
import type { AnomalyResult } from '../../src/bank/anomalies.ts';
import { describeLedger, type Ledger, TOTAL, totalOf } from '../../src/bank/ledger.ts';

export function BankCard({ ledger }: { ledger: Ledger }) {
  const { statement, wrongTotals } = ledger;
  const highest = Math.max(...statement.map(({ balance }) => balance), TOTAL / 4);
  return (
    <section class="card bank">
      <h2>
        Bank: the total is <output>{totalOf(statement)}</output>{' '}
        {wrongTotals.length > 0 ? (
          <span class="broken">✗ audits found {wrongTotals.join(', ')}</span>
        ) : (
          <span class="held">✓ in every audit</span>
        )}
      </h2>
      <small>
        Every node transfers money between shards by two-phase commit. An audit reads all accounts
        in one transaction; this is the latest.
      </small>
      <div class="accounts">
        {statement.map(({ name, balance, shard }) => (
          <div key={name} data-owner={shard}>
            <b>{balance}</b>
            <i style={{ height: `${(48 * balance) / highest}px` }} />
            <small>
              #{name.split('/')[1]} on {shard}
            </small>
          </div>
        ))}
      </div>
      <small>{describeLedger(ledger)}</small>
    </section>
  );
}

export function Anomalies({ anomalies }: { anomalies: readonly AnomalyResult[] }) {
  return (
    <section class="card anomalies">
      <h2>What does each isolation level allow?</h2>
      <small>
        Each cell is a run of <code>@ds/txn</code> on one store, made when this demo started.
        Accounts A and B open with 100 each. <mark>Highlighted</mark> results are anomalies.
      </small>
      <table>
        <thead>
          <tr>
            <th>Anomaly</th>
            {anomalies[0]!.runs.map(({ isolation }) => (
              <th key={isolation}>{isolation}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {anomalies.map(({ name, story, runs }) => (
            <tr key={name} data-anomaly={name}>
              <th>
                {name}
                <small>{story}</small>
              </th>
              {runs.map(({ isolation, occurred, isAllowed, observed, cost }) => (
                <td
                  key={isolation}
                  data-label={isolation}
                  class={occurred ? (isAllowed ? '' : 'broken') : 'held'}
                >
                  {occurred ? <mark>✗ {observed}</mark> : `✓ ${observed}`}
                  <small>{cost}</small>
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
