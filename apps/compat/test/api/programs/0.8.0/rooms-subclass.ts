/** A program that extends the room server. */
import { type FollowRoomsOptions, Rooms } from '@ds/crdt/rooms';

export class Logged extends Rooms {
  override follow(options: FollowRoomsOptions): Promise<never> {
    return super.follow(options);
  }
}
