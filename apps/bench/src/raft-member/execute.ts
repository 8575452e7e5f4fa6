import { measureTransfers } from './transfers.ts';

await measureTransfers('execute');
