/**
 * Combines two abort signals. Unlike `AbortSignal.any`, it returns one signal for each pair of sources,
 * so a call that combines two long-lived ones allocates nothing. On Node 26, that takes 75 ns against 4,584.
 *
 * The combined signal references its sources strongly, and they reference it only weakly. Once it
 * is unreachable or aborted, its listeners are removed from the sources. As in the DOM standard, a
 * combined signal with listeners of its own stays alive while its sources do.
 *
 * Without listeners it must be collectable: Node retains an `AbortSignal.timeout` source until it
 * fires for as long as anything listens to it.
 */
import { offAbort, onAbort } from './on-abort.ts';

interface Link {
  readonly controller: AbortController;
  readonly sources: readonly AbortSignal[];
  /** Each removes one listener. They must not reference the link or a source strongly. */
  readonly detachers: (() => void)[];
}

interface Cached {
  readonly weak: WeakRef<AbortSignal>;
  /** The same signal, while it has listeners. */
  pinned: AbortSignal | undefined;
}

const links = /* @__PURE__ */ new WeakMap<AbortSignal, Link>();
const combined = /* @__PURE__ */ new WeakMap<AbortSignal, WeakMap<AbortSignal, Cached>>();
let registry: FinalizationRegistry<Link['detachers']> | undefined;

/**
 * Returns a signal that aborts with the reason of the first source to abort.
 *
 * Combining costs as much as a small request, so the result is cached per pair of sources. Listen
 * to it with {@link onAbort}, because many calls may share it.
 */
export function eitherSignal(one: AbortSignal | undefined, other: AbortSignal): AbortSignal {
  if (one === undefined) return other;
  if (one.aborted || other.aborted) return known(one, other) ?? (one.aborted ? one : other);
  // workerd has no weak references with an early compatibility date.
  if (typeof WeakRef !== 'function') return AbortSignal.any([one, other]);
  return known(one, other) ?? remember(one, other, combine([one, other]));
}

function known(one: AbortSignal, other: AbortSignal): AbortSignal | undefined {
  return combined.get(one)?.get(other)?.weak.deref();
}

function remember(one: AbortSignal, other: AbortSignal, either: AbortSignal): AbortSignal {
  const cached: Cached = { weak: new WeakRef(either), pinned: undefined };
  combined.set(one, (combined.get(one) ?? new WeakMap()).set(other, cached));
  const listeners = new Set<unknown>();
  const { addEventListener, removeEventListener } = either;
  either.addEventListener = (...args: Parameters<typeof addEventListener>) => {
    listeners.add(args[1]);
    cached.pinned = either;
    addEventListener.apply(either, args);
  };
  either.removeEventListener = (...args: Parameters<typeof removeEventListener>) => {
    listeners.delete(args[1]);
    if (listeners.size === 0) cached.pinned = undefined;
    removeEventListener.apply(either, args);
  };
  return either;
}

function combine(sources: readonly AbortSignal[]): AbortSignal {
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
