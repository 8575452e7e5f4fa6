import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { wordChanges } from '../../src/document/fields/word-diff.ts';
import { Document, richText, text } from '../../src/document.ts';
import { content } from '../../src/prosemirror.ts';
import { schema as editorSchema, p, start } from '../prosemirror/user.ts';

/** Lists the edits in reading order, each as `deleted>inserted`. */
function editsOf(before: string, after: string): string[] {
  return wordChanges(before, after)
    .map(({ position, deleted, inserted }) => `${before.substr(position, deleted)}>${inserted}`)
    .reverse();
}

const textWith = (name: string, count: number): string =>
  Array.from({ length: count }, (_, nth) => `${name} wrote line ${nth} for ${name}`).join('\n');

describe('the edits between two texts', () => {
  it.each([
    ['each differing word', 'Acme sells to Acme', 'Zorg sells to Zorg', ['Acme>Zorg', 'Acme>Zorg']],
    ['one letter, if nothing else differs', 'the cat sat', 'the car sat', ['t>r']],
    ['typed letters alone', 'one cat and one dog ran', 'one cats and one dogs ran', ['>s', '>s']],
    [
      'adjacent words in one piece',
      'X and we all saw big dogs in red cars today, said X',
      'Y and we all saw two cats in old vans today, said Y',
      ['X>Y', 'big dogs>two cats', 'red cars>old vans', 'X>Y'],
    ],
    [
      'the differing words, even if most of the text goes',
      'alpha of beta',
      'gamut of iris',
      ['alpha>gamut', 'beta>iris'],
    ],
    [
      'the differing words, even if most of the new text is new',
      'Read the report',
      'We withdrew the report in May',
      ['Read>We withdrew', '> in May'],
    ],
    [
      'the added parts alone',
      'report',
      'We withdrew the report in May',
      ['>We withdrew the ', '> in May'],
    ],
    [
      'the removed parts alone',
      'We withdrew the report in May',
      'report',
      ['We withdrew the >', ' in May>'],
    ],
    [
      'apart from an inline node between two matches',
      'We bought from X.\uFFFCX will deliver, says Z',
      'We bought from Y.\uFFFCY will deliver, says Z',
      ['X>Y', 'X>Y'],
    ],
    [
      'apart from an inline node in a rewritten text',
      'one\uFFFCtwo',
      'alpha\uFFFCbeta',
      ['one>alpha', 'two>beta'],
    ],
    ['single ideographs', '甲公司的条款属于甲', '乙公司的条款属于乙', ['甲>乙', '甲>乙']],
  ])('are %s', (_, before, after, edits) => {
    expect(editsOf(before, after)).toEqual(edits);
  });

  it('are the differing words of a text of any length', () => {
    expect(new Set(editsOf(textWith('X', 2_000), textWith('Y', 2_000)))).toEqual(new Set(['X>Y']));
  });

  it('keep most words of a text that is too different to be compared whole', () => {
    const lines = Array.from({ length: 3_000 }, (_, nth) => `one line${nth} page${nth} two`);
    const swapped = lines.map((line) => line.replace(/one(.*)two/, 'two$1one'));
    const deleted = editsOf(lines.join('\n'), swapped.join('\n')).map((edit) => edit.split('>')[0]);
    expect(deleted.filter((part) => part?.includes('line')).length).toBeLessThan(30);
  });

  it('keep most words of such a text if a word has moved from its middle to its start', () => {
    const lines = Array.from({ length: 1_500 }, (_, nth) => `one line${nth} page${nth} two`);
    const swapped = lines.map((line) => line.replace(/one(.*)two/, 'two$1one'));
    const before = lines.toSpliced(750, 0, 'moved').join('\n');
    const after = ['moved', ...swapped].join('\n');
    const deleted = editsOf(before, after).map((edit) => edit.split('>')[0]);
    expect(deleted.join().split('line').length).toBeLessThan(30);
  });

  it('keep most words of such a text if its only unique word moves from its start to its end', () => {
    const lines = Array.from(
      { length: 1_500 },
      (_, nth) => `one line${nth % 7} page${nth % 9} two`,
    );
    const swapped = lines.map((line) => line.replace(/one(.*)two/, 'two$1one'));
    const edits = editsOf(['moved', ...lines].join('\n'), [...swapped, 'moved'].join('\n'));
    const deleted = edits.map((edit) => edit.split('>')[0]);
    expect(deleted.join().split('line').length).toBeLessThan(30);
  });

  it('are the letters that all the words of a long text lose', () => {
    const names = Array.from({ length: 100 }, (_, nth) => `Invoice2026${nth}.pdf`).join('\n');
    const shortened = names.replaceAll('Invoice2026', 'Invoice26');
    const heading = 'These are the files that we have sent to you in this year\n';
    expect(editsOf(names, heading + shortened).length).toBeGreaterThan(99);
  });

  it('always lead to the new text, and split no surrogate pair', async () => {
    const unit = fc.constantFrom(
      'a',
      'b',
      'the ',
      ' ',
      '\n',
      '\uFFFC',
      '😀',
      '😁',
      '𠀀',
      '𠀁',
      '𝐀',
      '𝐁',
    );
    const texts = fc.string({ unit, maxLength: 30, size: 'max' });
    await fc.assert(
      fc.property(texts, texts, texts, texts, texts, (a, b, common, c, d) => {
        let result = a + common.repeat(4) + b;
        const after = c + common.repeat(4) + d;
        for (const { position, deleted, inserted } of wordChanges(result, after)) {
          const parts = [result.slice(0, position), inserted, result.slice(position + deleted)];
          expect(parts.filter((part) => !part.isWellFormed())).toEqual([]);
          result = parts.join('');
        }
        expect(result).toBe(after);
      }),
      { seed: 1, numRuns: 500 },
    );
  });
});

it('a text keeps a concurrent edit, however much the other texts of its change differ', () => {
  const schema = { long: text(), short: text() };
  const [ann, ben] = [1, 2].map((replica) => new Document({ replica, schema }));
  const stateWith = (name: string) => ({ long: textWith(name, 2_000), short: textWith(name, 100) });
  const edited = (lines: string): string => lines.replace('line 50', 'verse 50');
  ben!.apply(ann!.assign(() => stateWith('X')));

  ann!.assign(() => stateWith('Y'));
  ann!.apply(ben!.assign((state) => ({ ...state, short: edited(state.short) })));
  expect(ann!.value.short).toBe(edited(textWith('Y', 100)));
});

describe.each(['a rich text', 'a block from a draft', 'a block from an editor'])(
  'a much longer string for %s',
  (kind) => {
    async function linkedAfter(before: string, linked: string[], after: string): Promise<string> {
      const schema = { rich: richText({ link: 'none' }), body: content(editorSchema) };
      const document = new Document({ replica: 9, schema });
      if (kind === 'a block from an editor') {
        document.apply((await start([p('one'), p('two')]))[0].document.updateSince());
      }
      const isRich = kind === 'a rich text';
      document.change(({ rich, body }) => {
        body.insert(0, { type: 'p' });
        const draft = isRich ? rich : body.at(0).text;
        draft.set(before);
        for (const part of linked) {
          draft.mark(before.indexOf(part), part.length, 'link', { href: '/report' });
        }
        draft.set(after);
      });
      const spans = isRich ? document.value.rich : document.value.body[0]!.text;
      return spans.map(({ text, marks }) => (marks.link ? text : '')).join('');
    }

    it('keeps a link between the replaced words', async () => {
      const filled = 'Ann, see the report: sales rose by 4 per cent.';
      expect(await linkedAfter('{name}, see the report: {summary}', ['report'], filled)).toBe(
        'report',
      );
    });

    it('keeps the link of the words that stay', async () => {
      const after = 'We withdrew the report in May';
      expect(await linkedAfter('Read the report', ['Read the report'], after)).toBe(' the report');
    });

    it('keeps a link in which it fills a placeholder', async () => {
      const before = 'Hi NAME, read the YEAR report: SUMMARY';
      const after = 'Hi Ann, read the 2027 report: sales rose by four per cent in all regions.';
      expect(await linkedAfter(before, ['the YEAR report'], after)).toBe('the 2027 report');
    });

    it('keeps a whole link although it cuts another', async () => {
      const after =
        'The quarterly report is in the wiki. Please read it before Friday, and comment.';
      const before = 'Teh quarterly reprot is in the wiki.';
      expect(await linkedAfter(before, ['Teh quarterly', 'wiki'], after)).toContain('wiki');
    });
  },
);

describe('"replace all" keeps a concurrent deletion between the matches', () => {
  const before = 'Dear Acme, DRAFT thank you, Acme';
  const after = before.replaceAll('Acme', 'Zorg');
  const expected = 'Dear Zorg, thank you, Zorg';
  const shown = (spans: string | readonly { text: string }[]): string =>
    typeof spans === 'string' ? spans : spans.map((span) => span.text).join('');

  const schema = { plain: text(), rich: richText({}) };
  type Page = Document<typeof schema>;
  const entrances: Record<string, (page: Page, name: 'plain' | 'rich') => Uint8Array> = {
    set: (page, name) => page.change((draft) => draft[name].set(after)),
    'an assignment': (page, name) =>
      page.change((draft) => Object.assign(draft, { [name]: after })),
    assign: (page, name) => page.assign(() => ({ [name]: after })),
  };

  it.each(Object.entries(entrances))('through %s', (_, replaceAll) => {
    for (const name of ['plain', 'rich'] as const) {
      const [ann, ben] = [1, 2].map((replica) => new Document({ replica, schema })) as [Page, Page];
      ben.apply(ann.change((draft) => draft[name].set(before)));
      ben.change((draft) => draft[name].delete(11, 6));
      ben.apply(replaceAll(ann, name));
      expect(shown(ben.value[name])).toBe(expected);
    }
  });

  it.each(['a draft', 'an editor'])('in a block from %s', async (author) => {
    const options = { schema: { body: content(editorSchema) } };
    let ann = new Document({ ...options, replica: 1 });
    if (author === 'a draft') ann.change(({ body }) => body.push({ type: 'p', text: before }));
    else ann = (await start([p(before), p('more')]))[0].document;

    const ben = Document.load(ann.save(), { ...options, replica: 9 });
    ben.change(({ body }) => body.at(0).text.delete(11, 6));
    ben.apply(ann.change(({ body }) => body.at(0).text.set(after)));
    expect(shown(ben.value.body[0]!.text)).toBe(expected);
  });
});
