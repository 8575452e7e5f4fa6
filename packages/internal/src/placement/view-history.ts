/**
 * Lets a user of a view learn which views it has missed.
 *
 * An owner may keep serving a key across a change only if no view in between gave the key to another
 * node. Consecutive epochs prove that there was none. But an owner that looks rarely skips epochs, and
 * epochs that are log indexes are never consecutive. So a view may carry its recent predecessors.
 */

interface Versioned {
  readonly epoch: number;
}

/** A symbol, so that the view's serialized form stays the same. Shared by all copies of this code. */
const MISSED_VIEWS = /* @__PURE__ */ Symbol.for('@ds/missed views');
const PREVIOUS_VIEW = /* @__PURE__ */ Symbol.for('@ds/previous view');

/** How many views a history holds, and so how many changes an owner can sit out. */
export const MAX_VIEW_HISTORY = 8;

/**
 * Builds the last view of a history, and prepares it for {@link missedViews} and {@link previousView}.
 * @param history the options of the latest views, oldest first, with none missing
 */
export function latestView<Options extends Versioned, View extends object>(
  history: readonly Options[],
  build: (options: Options) => View,
): View {
  const value = (epoch: number): View[] | undefined => {
    const known = history.findIndex((options) => options.epoch === epoch);
    return known < 0 ? undefined : history.slice(known + 1, -1).map((options) => build(options));
  };
  const previous = (): View | undefined =>
    history.length > 1 ? build(history.at(-2)!) : undefined;
  return Object.defineProperties(build(history.at(-1)!), {
    [MISSED_VIEWS]: { value },
    [PREVIOUS_VIEW]: { value: previous },
  });
}

/** The view directly before `view`, if it carries its history. A node may have started after that one. */
export function previousView<View extends Versioned>(view: View): View | undefined {
  return (view as { [PREVIOUS_VIEW]?: () => View | undefined })[PREVIOUS_VIEW]?.();
}

/** The views between `last` and the newer `view`, oldest first, or undefined if they are unknown. */
export function missedViews<View extends Versioned>(
  last: Versioned | undefined,
  view: View,
): readonly View[] | undefined {
  if (last === undefined) return undefined;
  if (view.epoch === last.epoch + 1) return [];
  const source = view as { [MISSED_VIEWS]?: (epoch: number) => View[] | undefined };
  return source[MISSED_VIEWS]?.(last.epoch);
}
