const key = 'meridian-next'

/** Returns a value if it is a path of this origin. Browsers ignore tabs and line ends in a URL, so it may have none. */
export function localPath(value: unknown): string | undefined {
  return typeof value === 'string' && /^\/(?![/\\])[^\t\r\n]*$/.test(value) ? value : undefined
}

/** Keeps the page to show after single sign-on, which leaves the UI and always returns to the overview. */
export function keepNext(path = '/') {
  try {
    sessionStorage.setItem(key, path)
  } catch {
    // Storage is turned off, so the overview will have to do.
  }
}

/** Returns the page that was kept, and forgets it. */
export function takeNext(): string | undefined {
  try {
    const path = sessionStorage.getItem(key)
    sessionStorage.removeItem(key)
    return localPath(path)
  } catch {
    return undefined
  }
}
