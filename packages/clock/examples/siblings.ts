/** A shopping cart on two servers. A write replaces only the versions that its client has read. */
import { SiblingSet, VersionVector } from '@ds/clock';

let berlin = SiblingSet.empty<string>();
let paris = SiblingSet.empty<string>();

berlin = berlin.write('berlin', 'milk', new VersionVector());
paris = paris.sync(berlin);

// Two clients read the cart and update it concurrently.
const read = berlin.join();
berlin = berlin.write('berlin', 'milk, eggs', read);
paris = paris.write('paris', 'milk, tea', read);

berlin = berlin.sync(paris);
console.log(`siblings: ${berlin.values.join(' | ')}`);

// A write whose context covers both siblings replaces both.
berlin = berlin.write('berlin', 'milk, eggs, tea', berlin.join());
console.log(`merged: ${berlin.sync(paris).values.join(' | ')}`);
