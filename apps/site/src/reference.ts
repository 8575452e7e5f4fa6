/** Renders the API reference: the pages of each entry point, and their index. */
import { escapeHtml, hrefTo } from './html.ts';
import { type Links, pageUrl } from './links.ts';
import type { PackageOrder } from './navigation.ts';
import type { Part } from './reference-parts.ts';
import type { EntryPoint } from './repository.ts';

export const TIERS = ['everyday', 'extension', 'plumbing'] as const;
export type Tier = (typeof TIERS)[number];

export const KINDS = ['Functions', 'Classes', 'Constants', 'Interfaces', 'Types'] as const;

/** The groups of a long list of options. */
export const USAGES = ['everyday', 'operations', 'tuning'] as const;
type Usage = (typeof USAGES)[number];

const USAGE_TEXTS: Readonly<Record<Usage | 'other', { title: string; note: string }>> = {
  everyday: { title: 'Everyday options', note: 'Most programs need no others.' },
  operations: {
    title: 'Options for operations',
    note: 'For deploys, failover and recovery in production.',
  },
  tuning: {
    title: 'Options for tuning and tests',
    note: 'Keep the defaults, unless a measurement or a test calls for another value.',
  },
  other: { title: 'Other options', note: '' },
};

/** An export, or one of its members or options. */
export interface Declaration {
  readonly name: string;
  readonly file: string;
  readonly line: number;
  /** One for each overload. */
  readonly signatures: readonly string[];
  /** The URLs of the types that the signatures name. */
  readonly types: Readonly<Record<string, string>>;
  /** The doc comment with its tags, as Markdown. */
  readonly markdown: string;
  /** The group that the tag `@usage` gives an option. */
  readonly usage?: Usage | undefined;
  readonly members: readonly Declaration[];
}

/** How to call a function or a constructor. */
export interface Call {
  /** The options without which the first overload cannot be called. */
  readonly required: readonly Declaration[];
  /** The doc comment of each overload of a function, as Markdown. */
  readonly overloads: readonly string[];
}

export interface Export extends Declaration {
  readonly kind: (typeof KINDS)[number];
  readonly call?: Call | undefined;
  /** Given by reference-tiers.ts. */
  readonly tier?: Tier;
}

export interface Module {
  readonly markdown: string;
  readonly exports: readonly Export[];
}

/** Renders Markdown that was written in `file` for the page at `url`. */
export type Render = (markdown: string, place: { file: string; url: string }) => string;

/** A page of the reference. */
export interface ReferencePage {
  readonly url: string;
  readonly title: string;
  readonly html: string;
}

/** An export with more members lists them below its signature. */
const MAX_UNLISTED_MEMBERS = 10;

/** An `@example` in a declaration's Markdown. */
const EXAMPLE = /^\*\*Example\*\*.*\n\n```[\s\S]*?\n```/m;

/** The page of the entry point, and then one for each of its `parts`. */
export function referencePages(
  entry: EntryPoint,
  module: Module,
  parts: readonly Part[],
  render: Render,
  links: Links,
): ReferencePage[] {
  const { url, specifier } = entry;
  const writer = new PageWriter(url, render, links);
  const guide = writer.link(pageUrl(`${entry.folder}/README.md`), 'the package’s guide');
  const html = `<h1>${escapeHtml(specifier)}</h1>
${render(module.markdown, { file: entry.file, url })}
<p data-pagefind-ignore>For installation, guarantees and limits, see ${guide}.</p>
${parts.length > 0 ? writer.overview(module.exports) : writer.allExports(module.exports)}`;
  const partPages = parts.map((part) => ({
    url: part.url,
    title: part.exports[0]!.name,
    html: new PageWriter(part.url, render, links).part(entry, part),
  }));
  return [{ url, title: specifier, html }, ...partPages];
}

export const TIER_TEXTS: Readonly<Record<Tier, { title: string; note: string }>> = {
  everyday: { title: 'Everyday API', note: 'What the guides use. Start here.' },
  extension: {
    title: 'Extension points and advanced use',
    note: 'For replacing a part, testing your own, or a less common task.',
  },
  plumbing: { title: 'Plumbing', note: 'Building blocks that most programs never import.' },
};

interface KindGroup {
  readonly kind: Export['kind'];
  readonly exports: readonly Export[];
}

function byKind(all: readonly Export[]): KindGroup[] {
  return KINDS.map((kind) => ({ kind, exports: all.filter((each) => each.kind === kind) })).filter(
    ({ exports }) => exports.length > 0,
  );
}

export function isMethod({ name, signatures }: Declaration): boolean {
  return ['(', '<', '?(', '?<'].some((next) => signatures[0]?.startsWith(name + next));
}

/**
 * Whether a newcomer can do without looking the type up: it has no methods, or it is only the base of
 * another export, whose page shows its members too.
 */
function isSupportingType(type: Export, all: readonly Export[]): boolean {
  if (type.kind !== 'Interfaces' && type.kind !== 'Types') return false;
  if (!type.members.some(isMethod) || type.name.endsWith('Options')) return true;
  const follows = (kind: Export['kind'], separator: string): boolean =>
    all
      .filter((each) => each.kind === kind)
      // The first overload is the one that a newcomer calls.
      .flatMap(({ signatures }) => signatures.slice(0, 1))
      .some((text) => text.split(separator).slice(1).at(-1)?.split(/\W+/).includes(type.name));
  const isBase = follows('Interfaces', ' extends ');
  const isReturned = follows('Functions', '): ');
  return isBase && !isReturned;
}

/** A section for each tier. Plumbing is folded, unless the page has nothing else. */
function tierSections(all: readonly Export[], write: (exports: Export[]) => string): string {
  const tiers = TIERS.map((tier) => ({
    tier,
    exports: all.filter((each) => (each.tier ?? 'everyday') === tier),
  })).filter(({ exports }) => exports.length > 0);
  const sections = tiers.map(({ tier, exports }, index) => {
    const { title, note } = TIER_TEXTS[tier];
    const heading = `<h2 id="all-${tier}">${title}</h2>`;
    const body = `<p class="tier-note" data-pagefind-ignore>${note}</p>\n${write(exports)}`;
    if (index === 0 || tier === 'extension')
      return `<div data-pagefind-ignore>${heading}</div>\n${body}`;
    const size = `<small>${exports.length} ${exports.length === 1 ? 'export' : 'exports'}</small>`;
    return `<details class="tier"><summary data-pagefind-ignore>${heading} ${size}</summary>\n${body}</details>`;
  });
  return sections.join('\n');
}

/** Writes the HTML of one page. */
class PageWriter {
  readonly #url: string;
  readonly #render: Render;
  readonly #links: Links;
  readonly #ids = new Set<string>();

  constructor(url: string, render: Render, links: Links) {
    this.#url = url;
    this.#render = render;
    this.#links = links;
  }

  link(target: string, text: string): string {
    return `<a href="${escapeHtml(hrefTo(this.#url, target))}">${escapeHtml(text)}</a>`;
  }

  allExports(all: readonly Export[]): string {
    return tierSections(all, (tier) => {
      const groups = byKind(tier);
      const contents = groups.map(({ kind, exports }) => {
        const names = exports.map(({ name }) => this.link(`${this.#url}#${name}`, name));
        return `<p><b>${kind}</b> ${names.join(' ')}</p>`;
      });
      const sections = groups.flatMap(({ exports }) =>
        exports.map((each) => this.#section(each, 'h3')),
      );
      return `<nav class="contents" aria-label="Exports">${contents.join('\n')}</nav>\n${sections.join('\n')}`;
    });
  }

  /** Links to every export. Those that a program calls come with their first sentence, and other types are folded. */
  overview(all: readonly Export[]): string {
    const linkTo = ({ name }: Export): string =>
      this.link(this.#links.locate(`${this.#url}#${name}`), name);
    const names = (exports: readonly Export[]): string =>
      `<p class="contents names">${exports.map(linkTo).join(' ')}</p>`;
    const list = ({ kind, exports }: KindGroup): string => {
      const heading = `<h3>${kind}</h3>`;
      if (kind === 'Constants') return `${heading}\n${names(exports)}`;
      const rows = exports.map((each) => {
        const summary = this.#comment(firstSentence(each.markdown), each.file);
        return `<dt><code>${linkTo(each)}</code></dt><dd>${summary}</dd>`;
      });
      return `${heading}\n<dl>${rows.join('\n')}</dl>`;
    };
    const sections = tierSections(all, (tier) => {
      const supporting = tier.filter((each) => isSupportingType(each, all));
      const lists = byKind(tier.filter((each) => !supporting.includes(each))).map(list);
      if (supporting.length === 0) return lists.join('\n');
      const sorted = supporting.toSorted((a, b) => a.name.localeCompare(b.name, 'en'));
      return `${lists.join('\n')}
<details class="types"${lists.length === 0 ? ' open' : ''}><summary>Options, results and other types (${sorted.length})</summary>${names(sorted)}</details>`;
    });
    return `<div data-pagefind-ignore>${sections}</div>`;
  }

  part({ url, specifier }: EntryPoint, { exports }: Part): string {
    const sections = exports.map((each, index) => this.#section(each, index === 0 ? 'h1' : 'h2'));
    return `<p class="origin" data-pagefind-ignore>Exported by ${this.link(url, specifier)}</p>\n${sections.join('\n')}`;
  }

  #section(each: Export, heading: 'h1' | 'h2' | 'h3'): string {
    const { name, file, line } = each;
    return `<section class="export">
<${heading}${this.#idOf(name)}><a href="#${escapeHtml(name)}">${escapeHtml(name)}</a></${heading}>
<span class="source" data-pagefind-ignore>${this.link(this.#links.lineOf(file, line), 'Source')}</span>
${this.#description(each)}${this.#groupedMembers(each)}</section>`;
  }

  /**
   * A call that has an example begins with what a newcomer needs: its first paragraph, the example
   * and the required options. Any other export begins with its signature.
   */
  #description(each: Export): string {
    const { call, file, markdown } = each;
    const [example] = markdown.match(EXAMPLE) ?? [];
    if (!call || example === undefined) {
      return `${this.#signatureBlock(each)}\n${this.#comment(markdown, file)}`;
    }

    // The comments of later overloads are shown with their signatures.
    const [first, ...later] = call.overloads;
    const shownApart = [example, ...later.filter((text) => text !== first)];
    const text = shownApart.reduce((rest, part) => rest.replace(part, ''), markdown);
    const [summary = '', ...details] = text.split('\n\n');
    return [
      this.#comment(`${summary}\n\n${example}`, file),
      this.#requiredOptions(each, call),
      this.#comment(details.join('\n\n'), file),
      later.length > 0 ? this.#overloads(each, call) : this.#signatureBlock(each),
    ].join('\n');
  }

  /** Ends with links to the types that have all options. */
  #requiredOptions(each: Export, { required }: Call): string {
    const { signatures, types, file } =
      each.members.find(({ name }) => name === 'constructor') ?? each;
    const links = [...new Set(signatures[0]?.match(/\w+Options\b/g))]
      .filter((name) => Object.hasOwn(types, name))
      .map((name) => this.link(this.#links.resolve(file, types[name]!), name));
    const list = this.#members(required, `${each.name}.options`);
    const parts = [
      list && `<p><b>Required options</b></p>\n${list}`,
      links.length > 0 && `<p><b>All options:</b> ${links.join(', ')}</p>`,
    ];
    // Search should find an option where its type declares it.
    return `<div class="options" data-pagefind-ignore>${parts.filter(Boolean).join('\n')}</div>`;
  }

  #overloads(each: Export, { overloads }: Call): string {
    const blocks = each.signatures.map((signature, index) => {
      const comment = overloads[index] === overloads[0] ? '' : overloads[index]!;
      const block = this.#signatureBlock({ ...each, signatures: [signature] });
      return this.#comment(comment, each.file) + block;
    });
    return `<details class="overloads"><summary>${blocks.length} signatures</summary>${blocks.join('\n')}</details>`;
  }

  #signatureBlock(each: Declaration): string {
    return `<pre class="signature"><code>${this.#signatures(each)}</code></pre>`;
  }

  /** One list, or one for each `@usage` if the members have that tag. */
  #groupedMembers({ name, members }: Declaration): string {
    if (members.every(({ usage }) => usage === undefined))
      return this.#indexedMembers(members, name);
    const groups = [...USAGES, 'other' as const].map((group) => {
      const own = members.filter(({ usage = 'other' }) => usage === group);
      if (own.length === 0) return '';
      const { title, note } = USAGE_TEXTS[group];
      return `<p><b>${title}.</b> ${note}</p>\n${this.#indexedMembers(own, name)}`;
    });
    return groups.join('\n');
  }

  /** A long list begins with links to its members. */
  #indexedMembers(members: readonly Declaration[], path: string): string {
    const names = [...new Set(members.map(({ name }) => name))];
    const links = names.map((name) => this.link(`${this.#url}#${path}.${name}`, name));
    const contents =
      names.length > MAX_UNLISTED_MEMBERS
        ? `<nav class="contents" aria-label="Members of ${escapeHtml(path)}"><p>${links.join(' ')}</p></nav>`
        : '';
    return contents + this.#members(members, path);
  }

  #members(members: readonly Declaration[], path: string): string {
    // Variants of a union repeat the members that they share.
    const distinct = new Map(members.map((each) => [each.signatures + each.markdown, each]));
    const rows = Array.from(distinct.values(), (member) => {
      const memberPath = `${path}.${member.name}`;
      const term = `<dt${this.#idOf(memberPath)}><code>${this.#signatures(member)}</code></dt>`;
      return `${term}\n<dd>${this.#comment(member.markdown, member.file)}${this.#members(member.members, memberPath)}</dd>`;
    });
    return rows.length > 0 ? `<dl>${rows.join('\n')}</dl>` : '';
  }

  #signatures({ name, signatures, types, file }: Declaration): string {
    return signatures
      .join('\n')
      .split(/('[^'\n]*'|[\w$]+)/)
      .map((word) => {
        if (word === name) return `<b>${escapeHtml(word)}</b>`;
        if (!Object.hasOwn(types, word)) return escapeHtml(word);
        return this.link(this.#links.resolve(file, types[word]!), word);
      })
      .join('');
  }

  #comment(markdown: string, file: string): string {
    return this.#render(linkManualPages(markdown, file), { file, url: this.#url });
  }

  /** Variants of a union, and static and instance members, can share a name. The first gets the id. */
  #idOf(path: string): string {
    if (this.#ids.has(path)) return '';
    this.#ids.add(path);
    return ` id="${escapeHtml(path)}"`;
  }
}

/** A full stop inside code, or in "e.g.", is not followed by a space and a capital or code. */
function firstSentence(markdown: string): string {
  return markdown.split(/\n\n|(?<=\.)\s+(?=[A-Z`[])/, 1)[0]!;
}

/** Turns a bare `docs/errors.md` in a comment of `file` into a link to that page of its package. */
export function linkManualPages(markdown: string, file: string): string {
  const toPackage = '../'.repeat(file.split('/').length - 3);
  return markdown.replace(/`[^`]*`|(?<=^|\s|[^\]]\()docs\/[\w-]+\.md/g, (match) =>
    match.startsWith('`') ? match : `[${match}](${toPackage}${match})`,
  );
}

/** The Markdown of the page that lists all entry points. */
export function referenceIndex(
  entries: readonly EntryPoint[],
  modules: readonly Module[],
  { nine, others }: PackageOrder,
): string {
  const isEveryday = (entry: EntryPoint): boolean =>
    modules[entries.indexOf(entry)]!.exports.some(({ tier }) => tier === 'everyday');
  const row = (folder: string): string => {
    const [main, ...subpaths] = entries.filter((entry) => entry.folder === folder);
    const further = subpaths
      .toSorted((a, b) => Number(isEveryday(b)) - Number(isEveryday(a)))
      .map(({ specifier, url }) => `[\`${specifier.split('/').slice(2).join('/')}\`](/${url})`);
    return `| [\`${main!.specifier}\`](/${main!.url}) | ${main!.description} | ${further.join(' ')} |`;
  };
  const table = (folders: readonly string[]): string =>
    ['| Package | Purpose | Further entry points |', '|---|---|---|', ...folders.map(row)].join(
      '\n',
    );
  return `# API reference

These pages are generated from the doc comments that your editor also shows. Each page starts with the everyday API, which the guides use. Extension points follow, and plumbing is folded away.

## The nine

${table(nine)}

## Other packages

${table(others)}
`;
}
