/**
 * Plants a bug by patching the sources, so that the product needs no switch for it.
 *
 * The module hooks of the test's process apply the patch (scripts/testing/patched-modules.mjs).
 * The patched files and their importers are loaded a second time, and the originals stay as they
 * are. A class from such a file therefore exists twice, which matters to `instanceof`.
 */

/** Replaces a text that occurs exactly once in a file. */
export interface Edit {
  /** Relative to the repository's root, such as `packages/raft/src/core/core.ts`. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

/** The edits that make one bug, applied in order. */
export type Patch = Edit | readonly Edit[];

/** A run that noticed a fault, as `findPlantedBug` of `@ds/sim` expects it. */
interface Catch {
  readonly events: number;
  readonly message?: string;
}

/** How V8 reports a name that does not exist. No type checker sees a replacement. */
const UNKNOWN_NAME = /\S+ is not (defined|a function|a constructor)\b/;

/**
 * Imports a module as it would be with the patch. Without edits, that is the module itself.
 * @throws if an edit does not match exactly once, or if the module does not import its file
 */
export async function importPatched<Module>(module: URL, patch: Patch = []): Promise<Module> {
  // Loading the original shows the hooks which modules import the patched files.
  const original = await import(module.href);
  const edits = [patch].flat();
  if (edits.length === 0) return original;
  return import(`${module.href}?patch=${encodeURIComponent(JSON.stringify(edits))}`);
}

/**
 * Makes an attempt for `findPlantedBug` that runs each seed with the patched module. A fault counts
 * only if the same seed then passes with the original.
 * @param attempt resolves with the fault that it noticed, if any. It learns which of the two runs
 *   it is, so that it can also plant a bug through a port
 */
export function withPatch<Module, Found extends Catch = Catch>(
  module: URL,
  patch: Patch,
  attempt: (module: Module, seed: number, isPlanted: boolean) => Promise<Found | undefined>,
): (seed: number) => Promise<Found | undefined> {
  let patched: Module | undefined;
  return async (seed) => {
    patched ??= await importPatched<Module>(module, patch);
    const found = await attempt(patched, seed, true);
    if (found === undefined) return undefined;
    if (UNKNOWN_NAME.test(found.message ?? '')) {
      throw new Error(`the patch no longer fits the code around it: ${found.message}`);
    }

    const unpatched = await attempt(await importPatched<Module>(module), seed, false);
    if (unpatched !== undefined) {
      throw new Error(`seed ${seed} also fails without the bug: ${unpatched.message}`);
    }
    return found;
  };
}

/** Like {@link withPatch}, for a run that throws its fault. The original's run gives `events`. */
export function throwsWithPatch<Module>(
  module: URL,
  patch: Patch,
  run: (module: Module, seed: number, isPlanted: boolean) => Promise<{ readonly events: number }>,
): (seed: number) => Promise<Catch | undefined> {
  let events = 0;
  const attempt = withPatch<Module>(module, patch, async (...args) => {
    try {
      ({ events } = await run(...args));
      return undefined;
    } catch (error) {
      return { events: 0, message: (error as Error).message };
    }
  });
  return async (seed) => {
    const found = await attempt(seed);
    return found && { ...found, events };
  };
}
