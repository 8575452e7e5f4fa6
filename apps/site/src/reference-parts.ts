/**
 * Splits the reference of a large entry point into pages.
 *
 * Each export gets a page. A type that only one other export names joins that export's page, so a
 * function is shown together with its options and its result.
 */
import { type Declaration, type Export, type Module, TIERS } from './reference.ts';

/** About eight screens. A longer page is hard to navigate. */
export const MAX_PAGE_LINES = 300;
const LINE_CHARACTERS = 100;

export interface Part {
  readonly url: string;
  /** The first one names the page. */
  readonly exports: readonly Export[];
}

/** Returns no parts if the module fits its own page at `url`. */
export function partsOf(url: string, { exports }: Module): Part[] {
  if (linesOf(exports) <= MAX_PAGE_LINES) return [];
  const groups = new Map(exports.map((each) => [each, [each]]));
  const groupOf = (each: Export): Export[] =>
    [...groups.values()].find((group) => group.includes(each))!;
  const named = new Map(exports.map((each) => [each, typeNamesIn(each)]));
  for (const type of exports.filter(({ kind }) => kind === 'Interfaces' || kind === 'Types')) {
    const users = exports.filter((each) => each !== type && named.get(each)!.has(type.name));
    if (users.length !== 1) continue;
    const [own, host] = [groupOf(type), groupOf(users[0]!)];
    if (own === host || linesOf([...host, ...own]) > MAX_PAGE_LINES) continue;
    host.push(...own);
    groups.delete(type);
  }

  // `saga` and `Saga` would be one file where names are case-insensitive.
  const taken = new Set<string>();
  return Array.from(groups, ([{ name }, group]) => {
    let file = name;
    while (taken.has(file.toLowerCase())) file += '_';
    taken.add(file.toLowerCase());
    return { url: url.replace(/\.html$/, `/${file}.html`), exports: inReadingOrder(group) };
  });
}

/** The page's own export, and then its types: everyday ones first, and as its signatures name them. */
function inReadingOrder([first, ...types]: readonly Export[]): Export[] {
  const words = first!.signatures.join(' ').split(/\W+/);
  const tierOf = ({ tier = 'everyday' }: Export): number => TIERS.indexOf(tier);
  const positionOf = ({ name }: Export): number =>
    words.includes(name) ? words.indexOf(name) : words.length;
  return [first!, ...types.sort((a, b) => tierOf(a) - tierOf(b) || positionOf(a) - positionOf(b))];
}

function typeNamesIn({ types, members }: Declaration): Set<string> {
  return new Set([...Object.keys(types), ...members.flatMap((each) => [...typeNamesIn(each)])]);
}

/** Estimates the height of the declarations, in lines of text. */
function linesOf(declarations: readonly Declaration[]): number {
  let lines = 0;
  for (const declaration of declarations) {
    const { signatures, markdown, members } = declaration;
    const texts = [...signatures, markdown].flatMap((text) => text.split('\n'));
    const frame = 'kind' in declaration ? 6 : 1;
    lines += frame + linesOf(members);
    for (const { length } of texts) lines += Math.ceil(length / LINE_CHARACTERS);
  }
  return lines;
}
