/** A program that calls, overrides and wraps both forms of `Rooms.follow`. */
import { type FollowRoomsOptions, type FollowSavedRoomsOptions, Rooms } from '@ds/crdt/rooms';

type Either = FollowRoomsOptions | FollowSavedRoomsOptions;

export class Overloaded extends Rooms {
  override follow(options: FollowSavedRoomsOptions): Promise<never>;
  override follow(options: FollowRoomsOptions): Promise<never>;
  override follow(options: Either): Promise<never> {
    return 'saved' in options ? super.follow(options) : super.follow(options);
  }
}

export function wrap(rooms: Rooms): Rooms['follow'] {
  return (options: Either) => ('saved' in options ? rooms.follow(options) : rooms.follow(options));
}

export function followAll(rooms: Rooms, given: Parameters<Rooms['follow']>[0]): Promise<never>[] {
  return [
    rooms.follow({ name: 'a', saved: true, handle: (room, saved) => room.length + saved.version }),
    rooms.follow({ name: 'b', handle: (room) => room.length }),
    rooms.follow({ name: 'c', handle: (room, attempts = 3) => room.repeat(attempts) }),
    rooms.follow({ ...given, handle: (room) => given.handle(room) }),
  ];
}
