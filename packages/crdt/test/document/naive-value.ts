import type { NaiveDocument } from '../naive/naive-document.ts';

/** Reads the reference model through `schema`. */
export function naiveValue(naive: NaiveDocument): unknown {
  const todos = (field: string): unknown[] =>
    naive.items(field).map((item) => ({
      title: naive.last(`${item}/title`, ''),
      done: false,
      note: naive.text(`${item}/note`),
      kids: naive.items(`${item}/kids`).map((kid) => naive.last(`${kid}/`, '')),
    }));
  const nodes = (field: string): unknown[] =>
    naive.items(field).map((item) => ({
      title: naive.last(`${item}/title`, ''),
      children: nodes(`${item}/children`),
    }));
  const spans = (marked: ReturnType<NaiveDocument['marked']>): unknown[] => {
    const joined: { text: string; marks: object }[] = [];
    for (const [character, { bold, link }] of marked) {
      const marks = { ...(bold !== undefined && { bold }), ...(link !== undefined && { link }) };
      const last = joined.at(-1);
      if (JSON.stringify(last?.marks) === JSON.stringify(marks)) last!.text += character;
      else joined.push({ text: character, marks });
    }
    return joined;
  };
  return {
    title: naive.last('/title', ''),
    settings: { theme: naive.last('/theme', ''), size: naive.last('/size', 0) },
    score: naive.highest('/score'),
    votes: naive.sum('/votes'),
    place: naive.both('/place', ''),
    tags: naive.entries('/tags').map(([key]) => key),
    note: '',
    essay: spans(naive.marked('/essay')),
    todos: todos('/todos'),
    done: todos('/done'),
    outline: nodes('/outline'),
    cart: Object.fromEntries(
      naive.entries('/cart').map(([key, item]) => [
        key,
        {
          quantity: naive.sum(`${item}/quantity`),
          marks: naive.entries(`${item}/marks`).map(([mark]) => mark),
        },
      ]),
    ),
    columns: [],
  };
}
