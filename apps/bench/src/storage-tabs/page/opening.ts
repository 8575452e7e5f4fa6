/** What the workload and its floor share. */
export const ROWS = {
  open: 'f. open and first get',
  openAgain: 'g. the same, after a visit without writes',
} as const;

/** Lets the browser finish loading the page. */
export const pause = (): Promise<unknown> => new Promise((resolve) => setTimeout(resolve, 1_000));
