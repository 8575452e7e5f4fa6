/** Two replicas edit a todo list concurrently and converge. */
import { Document, list } from '@ds/crdt/document';

const schema = { todos: list({ title: '', done: false }) };
const alice = new Document({ replica: 1, schema });
const bob = new Document({ replica: 2, schema });
const print = ({ value }: typeof alice): void =>
  console.log(value.todos.map(({ title, done }) => `${done ? 'x' : '-'} ${title}`).join(', '));

bob.apply(alice.change(({ todos }) => todos.push({ title: 'Buy milk' }, { title: 'Call Ben' })));

// While offline, Alice moves the second todo to the top and Bob marks it done.
const dragged = alice.change(({ todos }) => todos.move(1, 0));
const ticked = bob.change(({ todos }) => {
  todos.at(1).done = true;
});
alice.apply(ticked);
bob.apply(dragged);
print(alice);
print(bob);

// Alice undoes her move. Bob's edit remains.
bob.apply(alice.undo());
print(bob);
