/** The compiler settings of the users whose projects the declarations must work in. */
import { existsSync, mkdirSync, realpathSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import ts from 'typescript';
import { OLDER_USER, STRICT_USER } from '../../checks/type-check.mjs';
import { type Member, ROOT } from '../../setup/workspace.mjs';

const RESOLUTIONS = {
  node16: { module: ts.ModuleKind.Node16, moduleResolution: ts.ModuleResolutionKind.Node16 },
  bundler: { module: ts.ModuleKind.ESNext, moduleResolution: ts.ModuleResolutionKind.Bundler },
  older: OLDER_USER,
};

export function userOptions(
  resolution: keyof typeof RESOLUTIONS,
  { nodeTypes }: { nodeTypes: boolean },
): ts.CompilerOptions {
  const types = nodeTypes
    ? { types: ['node'], typeRoots: [join(ROOT, 'node_modules/@types')] }
    : { types: [] };
  return { ...STRICT_USER, ...types, skipDefaultLibCheck: true, ...RESOLUTIONS[resolution] };
}

/** A TypeScript program that imports each of the modules. */
export function importAll(specifiers: readonly string[]): string {
  const lines = specifiers.map((specifier, i) => `import * as e${i} from '${specifier}';`);
  return `${lines.join('\n')}\nexport const all: unknown[] = [${specifiers.map((_, i) => `e${i}`)}];\n`;
}

/** Provides the optional peers, which a user of the entry points that need them would install. */
export function linkOptionalPeers(project: string, { dir, manifest }: Member): void {
  // In the kit, every peer is optional.
  linkDependencies(project, dir, Object.keys(manifest.peerDependencies ?? {}));
}

/** Provides the named dependencies of the package in `dir`, unless the project has them. */
export function linkDependencies(project: string, dir: string, names: readonly string[]): void {
  for (const name of names) {
    const source = join(dir, 'node_modules', name);
    const link = join(project, 'node_modules', name);
    if (!existsSync(source) || existsSync(link)) continue;
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(realpathSync(source), link);
  }
}
