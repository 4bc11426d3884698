const firstSpare = 3_000
const nextSpare = 8_000

/**
 * Makes a request, and a spare one whenever the response is overdue. The first to finish wins. Unlike a timeout, this
 * gets past a dead connection and still lets a slow response arrive.
 */
export function hedged<T>(request: (signal: AbortSignal) => Promise<T>, signal: AbortSignal): Promise<T> {
  const first = new AbortController()
  let spare: AbortController | undefined
  let timer: ReturnType<typeof setTimeout>

  return new Promise<T>((resolve, reject) => {
    const send = (own: AbortSignal) =>
      request(AbortSignal.any([signal, own])).then(resolve, (error) => own.aborted || reject(error))

    const sendSpare = () => {
      spare?.abort()
      spare = new AbortController()
      timer = setTimeout(sendSpare, nextSpare)
      void send(spare.signal)
    }

    timer = setTimeout(sendSpare, firstSpare)
    void send(first.signal)
  }).finally(() => {
    clearTimeout(timer)
    first.abort()
    spare?.abort()
  })
}
