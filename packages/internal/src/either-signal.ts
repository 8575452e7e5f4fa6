/**
 * Combines two abort signals. Use this instead of `AbortSignal.any`, which on Node 20 lets an
 * `AbortSignal.timeout` source be garbage-collected before it fires, and leaks memory on a
 * long-lived source with every use.
 *
 * The combined signal references its sources strongly, and they reference it only weakly. Once it
 * is unreachable or aborted, its listeners are removed from the sources.
 */
import { offAbort, onAbort } from './on-abort.ts';

interface Link {
  readonly controller: AbortController;
  readonly sources: readonly AbortSignal[];
  /** Each removes one listener. They must not reference the link or a source strongly. */
  readonly detachers: (() => void)[];
}

const links = /* @__PURE__ */ new WeakMap<AbortSignal, Link>();
const combined = /* @__PURE__ */ new WeakMap<AbortSignal, WeakMap<AbortSignal, AbortSignal>>();
let registry: FinalizationRegistry<Link['detachers']> | undefined;

/**
 * Returns a signal that aborts with the reason of the first source to abort. The caller must keep
 * a reference to it while waiting, as any code that later removes its listener does.
 *
 * Combining costs as much as a small request, so the result is cached per pair of sources. Listen
 * to it with {@link onAbort}, because many calls may share it.
 */
export function eitherSignal(one: AbortSignal | undefined, other: AbortSignal): AbortSignal {
  if (one === undefined) return other;
  const known = combined.get(one) ?? new WeakMap<AbortSignal, AbortSignal>();
  const either = known.get(other) ?? combine([one, other]);
  combined.set(one, known.set(other, either));
  return either;
}

function combine(sources: readonly AbortSignal[]): AbortSignal {
  const aborted = sources.find((source) => source.aborted);
  if (aborted) return aborted;
  const link: Link = { controller: new AbortController(), sources, detachers: [] };
  const target = new WeakRef(link);
  for (const source of sources) link.detachers.push(forward(new WeakRef(source), target));
  links.set(link.controller.signal, link);
  registry ??= new FinalizationRegistry(detach);
  registry.register(link, link.detachers);
  return link.controller.signal;
}

/** A separate function, so that its closures capture only weak references. */
function forward(source: WeakRef<AbortSignal>, target: WeakRef<Link>): () => void {
  const listener = (): void => {
    const link = target.deref();
    if (link === undefined) return;
    detach(link.detachers);
    link.controller.abort(source.deref()?.reason);
  };
  onAbort(source.deref(), listener);
  return () => offAbort(source.deref(), listener);
}

function detach(detachers: Link['detachers']): void {
  for (const remove of detachers.splice(0)) remove();
}
