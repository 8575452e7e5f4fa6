/** The status page: names, roles and sizes, but no data. It has no script, and reloads itself. */
import { pageOf } from '@ds/internal/operator-pages';
import type { ClusterReport } from './health.ts';
import { membersTable, replicasTable, storesTable, type Table } from './tables.ts';

const STYLE = `
th, td { white-space: nowrap }
.replicas { display: grid; gap: 0 3rem; grid-template-columns: repeat(auto-fill, minmax(min(22rem, 100%), 1fr)); }`;

export function statusPage(name: string, report: ClusterReport): string {
  const { self, problems, stores } = report;
  const verdict =
    problems.length === 0
      ? '<span class="good">healthy</span>'
      : `<span class="bad">${problems.length} ${problems.length === 1 ? 'problem' : 'problems'}</span>`;
  const replicas = stores.map(
    (store) =>
      `<section><h2>Replicas of ${text(store.name)}</h2>${table(replicasTable(store))}</section>`,
  );
  const body = `<p>As member ${text(self)} sees it. <a href="metrics">Metrics</a>, <a href="ready">readiness</a>.</p>
${problems.length === 0 ? '' : `<h2>Problems</h2><ul>${tagged('li', problems)}</ul>`}
<h2>Members</h2>${table(membersTable(report))}
<h2>Stores</h2>${stores.length === 0 ? '<p>There are no stores yet.</p>' : table(storesTable(report))}
<div class="replicas">${replicas.join('')}</div>`;
  return pageOf({
    title: `${text(name)} on ${text(self)}`,
    heading: `Cluster ${text(name)}: ${verdict}`,
    style: STYLE,
    body,
  });
}

function table([headings = [], ...rows]: Table): string {
  const body = rows.map((row) => `<tr>${tagged('td', row)}</tr>`).join('');
  return `<div class="table"><table><tr>${tagged('th', headings)}</tr>${body}</table></div>`;
}

function tagged(tag: string, contents: readonly string[]): string {
  return contents.map((content) => `<${tag}>${text(content)}</${tag}>`).join('');
}

function text(content: string): string {
  return content.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}
