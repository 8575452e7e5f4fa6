import { measure } from './workload.ts';

await measure(import.meta.dirname, 'tables');
