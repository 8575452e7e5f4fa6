/** The names of the rows that several programs report. */
export const SYNCHRONOUS = 'synchronous put, 64 clients';
