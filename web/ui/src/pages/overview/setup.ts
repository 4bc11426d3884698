const key = 'meridian-setting-up'

/** Whether this browser has seen the cluster empty, and its checklist is neither finished nor hidden. */
export function isSettingUp(): boolean {
  try {
    return localStorage.getItem(key) === 'true'
  } catch {
    return false
  }
}

export function setSettingUp(on: boolean) {
  try {
    localStorage.setItem(key, String(on))
  } catch {
    // Without storage, the checklist ends with the first service.
  }
}
