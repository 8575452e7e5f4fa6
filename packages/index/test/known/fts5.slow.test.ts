/** Compares with SQLite's FTS5 on this package's own prose. The benchmark repeats it on WordNet. */
import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { NOT_ASCII } from '../../src/text/tokenizer.ts';
import { openTextIndex, tokenize } from '../../src/text.ts';

const isAbsent = spawnSync('sqlite3', ['--version']).status !== 0;
if (isAbsent && process.env.CI === 'true') throw new Error('sqlite3 is not installed');

function comments(): { title: string; body: string }[] {
  const folder = new URL('../../src/', import.meta.url);
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.ts'),
  );
  return files.sort().flatMap((title) => {
    const found = readFileSync(new URL(title, folder), 'utf8').match(/\/\*\*.*?\*\//gs) ?? [];
    // FTS5 splits other scripts differently, and one such comment would shift every score.
    return found.filter((body) => !NOT_ASCII.test(body)).map((body) => ({ title, body }));
  });
}

it.skipIf(isAbsent)(
  'matches and scores equal those of FTS5, also after updates and deletes',
  async () => {
    const random = seededRandom(1);
    const corpus = comments();
    const index = await openTextIndex({
      store: new MemoryStore(),
      name: 't',
      fields: { title: 2.5, body: 1 },
    });
    const sql = ['CREATE VIRTUAL TABLE t USING fts5(title, body);'];
    const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`;
    for (let step = 0; step < 2 * corpus.length; step += 1) {
      const [id, document] = [drawInteger(random, 1, corpus.length), drawOne(random, corpus)];
      sql.push(`DELETE FROM t WHERE rowid = ${id};`);
      if (step % 5 === 0) await index.delete(`${id}`);
      else {
        await index.put(`${id}`, document);
        sql.push(
          `INSERT INTO t (rowid, title, body) VALUES (${id}, ${literal(document.title)}, ${literal(document.body)});`,
        );
      }
    }
    const queries = Array.from({ length: 40 }, () => {
      const { title, body } = drawOne(random, corpus);
      const [a = 'a', b = 'b', c = 'c'] = tokenize(body).slice(drawInteger(random, 0, 3));
      const prefix = b.slice(0, 3);
      return [
        a,
        `${a} ${b}`,
        `${a} OR ${c}`,
        `${a} NOT ${c}`,
        `"${a} ${b}"`,
        `${prefix}*`,
        `"${a} ${prefix}"*`,
        `title:${tokenize(title)[0]} ${c}`,
      ];
    }).flat();
    for (const query of queries) {
      sql.push(
        `SELECT '[' || ifnull(group_concat(hit), '') || ']' FROM (SELECT json_array(rowid, -bm25(t, 2.5, 1)) AS hit FROM t WHERE t MATCH ${literal(query)} LIMIT -1);`,
      );
    }
    const output = execFileSync('sqlite3', ['-bail', ':memory:'], {
      input: sql.join('\n'),
      encoding: 'utf8',
      maxBuffer: 1e8,
    });
    const results = output
      .trim()
      .split('\n')
      .map((line) => new Map<number, number>(JSON.parse(line)));
    expect(results.filter(({ size }) => size > 0).length).toBeGreaterThan(200);
    for (const [at, query] of queries.entries()) {
      const { hits } = index.search(query, { limit: 1e4 });
      const differing = hits.filter(
        ({ id, score }) => !(Math.abs(score / results[at]!.get(Number(id))! - 1) < 1e-9),
      );
      expect([hits.length, differing], query).toEqual([results[at]!.size, []]);
    }
  },
);
