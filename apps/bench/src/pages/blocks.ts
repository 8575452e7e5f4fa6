/**
 * The generated parts of a Markdown page. Pure.
 *
 * A block of figures begins with its command, and the rest of it is written from that command's run:
 *
 *     <!-- figures: ^get -->
 *     ```sh
 *     npm run bench -- storage-readers
 *     ```
 *     (the table, and a line about the run)
 *     <!-- end -->
 *
 * The pattern after `figures:` is optional, and keeps only the rows whose names match it. A README
 * has a block that begins with `<!-- headlines -->` instead.
 */

export interface FiguresBlock {
  /** The arguments of `npm run bench --`, as they are typed. */
  readonly command: string;
  readonly rows: RegExp;
  readonly body: string;
}

const FIGURES =
  /(<!-- figures(?:: (.+))? -->\n```sh\nnpm run bench -- (.+)\n```\n)([\s\S]*?)(?=<!-- end -->)/g;
const HEADLINES = /(?<=<!-- headlines -->\n)[\s\S]*?(?=<!-- end -->)/;

export function figuresIn(page: string): FiguresBlock[] {
  return Array.from(page.matchAll(FIGURES), ({ 2: pattern, 3: command, 4: body }) => ({
    command: command!,
    rows: new RegExp(pattern ?? ''),
    body: body!.trim(),
  }));
}

/** Replaces the bodies of the page's blocks, in the order of `figuresIn`. */
export function withFigures(page: string, bodies: readonly string[]): string {
  let next = 0;
  return page.replace(FIGURES, (_, start: string) => `${start}\n${bodies[next++]}\n\n`);
}

/** Makes a block of each command on a page that has none yet. */
export function withEmptyFigures(page: string): string {
  return page.replace(/```sh\nnpm run bench -- .+\n```\n/g, '<!-- figures -->\n$&<!-- end -->\n');
}

export function withHeadlines(readme: string, body: string): string {
  if (!HEADLINES.test(readme)) throw new Error('the README has no <!-- headlines --> block');
  return readme.replace(HEADLINES, () => `\n${body}\n\n`);
}

/** Splits a command into its arguments. Single quotes keep an argument's spaces. */
export function argumentsOf(command: string): string[] {
  return Array.from(command.matchAll(/'([^']*)'|\S+/g), ([word, quoted]) => quoted ?? word);
}
