import type { Got } from './client'
import { problemOf } from './problem'

const retries = 4

interface Seen<T> {
  seen: Got<T>
  reread: () => Promise<Got<T>>
  shown?: (body: T) => unknown // the part that the user agreed to; by default all
}

/**
 * Makes a conditional write whose revision also moves with unrelated changes, such as a server's registration.
 * If the write is stale, it is repeated on the new revision, unless what the user saw has changed too.
 */
export async function writeAsSeen<T, R>(
  { seen, reread, shown = (body) => body }: Seen<T>,
  send: (base: Got<T>) => Promise<R>,
): Promise<R> {
  let base = seen
  for (let attempt = 0; ; attempt++) {
    try {
      return await send(base)
    } catch (error) {
      if (problemOf(error).kind !== 'stale' || attempt === retries) throw error

      base = await reread()
      if (JSON.stringify(shown(base.body)) !== JSON.stringify(shown(seen.body))) throw error
    }
  }
}
