/** The operations, by row name. */
export const OPERATIONS = ['hit', 'miss', 'update', 'evict', 'zipf'] as const;
