/** The style rules that Biome cannot express. */
import { type Fault, fault, type Source } from './sources.ts';

const VAGUE_NAME = /(^|\/)(utils?|helpers?|types|common|misc|shared)(\/|\.[a-z]+$)/;
const UNFINISHED = /\b(TODO|FIXME|XXX|HACK)\b|@ts-nocheck\b|\b(it|test|describe)\.(todo|fails)\b/g;
const DEPRECATED = /@deprecated\b/g;
const SIGNAL_ANY = /\bAbortSignal\.any\(/g;
const UNAWAITED_PROPERTY = /\bfc\.assert\((?<!(await|return|=>)\s+fc\.assert\()/g;
const TRUTHY_CI = /\bprocess\.env\.CI\b(?!\s+[!=]==\s+'true')/g;
const DEFAULT_DECODER = /new TextDecoder\(('utf-8')?\)/g;
const PLANTED_BUG = /\b(mutation[ -]test|mutants?\b|planted\b)/gi;
/** The sources of packages, except `@ds/sim`, which plants bugs for users. */
const PRODUCT = /^packages\/(?!sim\/)[^/]+\/src\//;

export function styleFaults(source: Source): Fault[] {
  const matches = (pattern: RegExp, message: string): Fault[] =>
    [...source.text.matchAll(pattern)].map((match) =>
      fault(source, match.index, `${match[0]}: ${message}`),
    );
  return [
    ...(VAGUE_NAME.test(source.file) ? [`${source.file}: name the file after its job`] : []),
    ...matches(UNFINISHED, 'finish the work, or file an issue'),
    ...matches(DEPRECATED, 'delete the old name, and put the upgrade step in a changeset'),
    ...matches(UNAWAITED_PROPERTY, 'await it, or the test passes before the property has run'),
    ...matches(TRUTHY_CI, "the workflows set it to 'false'; compare it with 'true'"),
    ...(source.file.includes('/src/') && !source.file.endsWith('/either-signal.ts')
      ? matches(SIGNAL_ANY, 'it makes a new signal each time; use eitherSignal')
      : []),
    ...(PRODUCT.test(source.file)
      ? matches(PLANTED_BUG, 'the product has no switch for a test; plant the bug as a patch')
      : []),
    // By default a leading U+FEFF is dropped, so two different keys would decode to one string.
    ...(source.file.includes('/src/') ? matches(DEFAULT_DECODER, 'set `ignoreBOM`') : []),
  ];
}
