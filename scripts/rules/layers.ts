/**
 * The import rules for production code. `turbo boundaries` cannot tell tests from sources, so it
 * has to allow more than this rule.
 *
 * ```
 * apps        anything below; never another app
 * kits        anything below but apps and other kits
 * database    mechanisms, ports, upper ports and values
 * mechanisms  ports, upper ports and values
 * drivers     ports and values; sim: ports
 * values      ports; only the types of transport and storage
 * upper ports ports; drivers must not import them
 * ports       clock: nothing; transport and storage: clock
 * bundled     nothing; anything may import it, since the build inlines it
 * ```
 */
import { builtinModules } from 'node:module';
import { posix } from 'node:path';
import { importsOf } from './imports.ts';
import { type Fault, fault, type Source } from './sources.ts';

export type Layer =
  'port' | 'upper-port' | 'value' | 'driver' | 'mechanism' | 'database' | 'kit' | 'app' | 'bundled';

/** A package or an app, as its package.json and its turbo.json describe it. */
export interface Member {
  readonly name: string;
  readonly layer: Layer;
  /** The folder from the root, as in `packages/raft`. */
  readonly folder: string;
  /** Its runtime and peer dependencies. */
  readonly dependencies: readonly string[];
}

type Verdict = 'yes' | 'types' | 'no';

/** Whether `from` may import `to`, both being packages of this repository. */
export function mayImport(from: Member, to: Member): Verdict {
  if (from.name === to.name) return 'yes';
  if (to.layer === 'app') return 'no';
  if (to.layer === 'bundled') return 'yes';
  if (from.layer === 'bundled') return 'no';
  if (from.layer === 'app') return 'yes';
  if (from.layer === 'port') return to.name === '@ds/clock' ? 'yes' : 'no';
  if (to.layer === 'kit') return 'no';
  if (from.layer === 'kit') return 'yes';
  if (from.layer === 'database') return to.layer === 'driver' ? 'no' : 'yes';
  if (from.layer === 'upper-port') return to.layer === 'port' ? 'yes' : 'no';
  if (to.layer === 'upper-port') return from.layer === 'mechanism' ? 'yes' : 'no';
  if (from.layer === 'value') {
    if (to.layer !== 'port') return 'no';
    return to.name === '@ds/clock' ? 'yes' : 'types';
  }
  if (from.name === '@ds/sim') return to.layer === 'port' ? 'yes' : 'no';
  return to.layer === 'port' || to.layer === 'value' ? 'yes' : 'no';
}

/** Reports the imports in one file of `member` that violate the layers. */
export function layerViolations(source: Source, member: Member, all: readonly Member[]): Fault[] {
  return importsOf(source).flatMap(({ specifier, typeOnly, position }) => {
    const wrong = whyNot(specifier, typeOnly, source.file, member, all);
    return wrong ? [fault(source, position, wrong)] : [];
  });
}

function whyNot(
  specifier: string,
  typeOnly: boolean,
  file: string,
  member: Member,
  all: readonly Member[],
): string | undefined {
  if (specifier.startsWith('.')) {
    const target = posix.join(posix.dirname(file), specifier);
    const home = file.split('/').slice(0, 3).join('/');
    return target.startsWith(`${home}/`) ? undefined : `${specifier} leaves ${home}`;
  }
  if (specifier.startsWith('node:') || builtinModules.includes(specifier)) return undefined;
  const name = packageOf(specifier);
  const to = all.find((candidate) => candidate.name === name);
  if (name.startsWith('@ds/') && !to) return `there is no package ${name}`;
  if (to) {
    const verdict = mayImport(member, to);
    const what = `${member.name} (${member.layer}) must not import ${name} (${to.layer})`;
    if (verdict === 'no') return what;
    if (verdict === 'types' && !typeOnly) return `${what}, except for its types`;
    // The build inlines these interfaces, so that a package need not install the port for them.
    if (typeOnly && specifier === '@ds/storage') return undefined;
  }
  // Its build bundles this library, to leave out the optional native addon.
  if (member.name === '@ds/storage' && name === 'msgpackr') return undefined;
  // Its build bundles this library, which has no ES module for browsers.
  if (member.name === '@ds/crdt' && name === '@jest/diff-sequences') return undefined;
  const declared =
    name === member.name || to?.layer === 'bundled' || member.dependencies.includes(name);
  return declared ? undefined : `${name} is not among the dependencies of ${member.name}`;
}

/** `@ds/clock/memory` is of the package `@ds/clock`. */
export function packageOf(specifier: string): string {
  return specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/');
}
