/**
 * Mistakes that would let requests through without a word: they are told by a warning, once.
 *
 * They cannot be refused, since they are only likely. A test that has no server, for example, makes
 * a middleware and calls it in the same moment, as does who makes a new one for each request.
 */
const told = new Set<string>();

export function warnOnce(about: string, advice: string): void {
  if (told.has(about)) return;
  // What a program can do wrong has an end, and so has this set.
  told.add(about);
  console.warn(`@ds/ratelimit: ${advice}`);
}

/** So often, and it is no test any more. */
const SURELY = 10;
let madeForOne = 0;

/**
 * Notices limits that are made anew for each request, and so never refuse any.
 * @param who the function that makes them
 * @returns to be called with each request
 */
export function watchForNew(who: string): () => void {
  let isNew = true;
  void Promise.resolve().then(() => {
    isNew = false;
  });
  return () => {
    if (!isNew) return;
    isNew = false;
    madeForOne += 1;
    if (madeForOne < SURELY) return;
    warnOnce(
      'new',
      `call ${who}() once, and not for each request: a new limit has counted nothing`,
    );
  };
}
