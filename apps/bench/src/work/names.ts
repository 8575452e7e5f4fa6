export const PLAIN = 'an order';
export const WITH_JOB = 'an order and a job';
export const COST = 'time with a job, to time without';
