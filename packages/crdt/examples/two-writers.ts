/** Two replicas edit a text concurrently and converge. */
import { Text, Undo } from '@ds/crdt';

const alice = new Text({ replica: 1 });
const bob = new Text({ replica: 2 });

bob.apply(alice.insert(0, 'The fox jumps.'));

// Both edit while offline.
const undo = new Undo(alice);
undo.insert(4, 'quick brown ');
bob.insert(13, ' over the lazy dog');

// Each sends its version vector and receives the missing edits.
alice.apply(bob.updateSince(alice.version()));
bob.apply(alice.updateSince(bob.version()));
console.log(alice.toString(), alice.toString() === bob.toString());

// Alice undoes her edit. Bob's edit remains.
for (const update of undo.undo()) bob.apply(update);
console.log(bob.toString());
