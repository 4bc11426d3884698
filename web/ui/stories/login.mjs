/** First log-in: from nothing to the overview, by token and by password; and out again. */
export default {
  title: 'first log-in, the frame, and out again', order: 1, variants: true,
  async run(s) {
    const page = await s.visitor()
    await s.step('who is not logged in is sent to the log-in, and knows where they wanted to go', async () => {
      await page.goto('/services?q=www')
      await page.waitForURL(/\/login\?next=/)
      await s.sees(page.getByRole('tab', { name: 'Token', selected: true })) // no user exists yet
      await s.look(page, 'log-in')
    })
    await s.step('over plain HTTP from another machine, the page says that a log-in cannot work', async () => {
      const remote = await s.visitor()
      await remote.addInitScript(() => Object.defineProperty(window, 'isSecureContext', { value: false }))
      await remote.goto('/login')
      await s.sees(remote.getByText('Logging in needs HTTPS'))
      await remote.close()
    })
    await s.step('a wrong token is refused, and says so', async () => {
      await page.getByLabel('API token').fill('not-the-token')
      await page.getByRole('button', { name: 'Log in' }).click()
      await s.sees(page.getByRole('alert'))
    })
    await s.step('the first admin token lets in, and goes where one wanted to go', async () => {
      await page.getByLabel('API token').fill(s.token)
      await page.getByRole('button', { name: 'Log in' }).click()
      await page.waitForURL(/\/services\?q=www/)
      await s.sees(page.getByRole('link', { name: 'www.example.com' }))
    })
    await s.step('the overview shows the world', async () => {
      if (s.phone) await page.getByRole('button', { name: 'Open the menu' }).click()
      await page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name: 'Overview' }).click()
      await s.sees(page.getByRole('heading', { name: 'Your service is up' }))
      for (const r of ['us-east', 'eu-central', 'ap-southeast']) await s.sees(page.locator(`svg [aria-label^="${r}"][aria-label$=": up"]`))
      await s.look(page, 'overview')
    })
    await s.step('theme and clock are switched, and stay after a reload', async () => {
      await page.getByRole('button', { name: 'Account and settings' }).click()
      await page.getByRole('menuitem', { name: 'Dark' }).click()
      await page.getByRole('menuitem', { name: 'Local time' }).click()
      await s.look(page, 'menu, dark')
      await page.keyboard.press('Escape')
      await page.reload()
      await s.sees(page.locator('html[data-mantine-color-scheme="dark"]'))
      await s.sees(page.getByRole('heading', { name: 'Overview' }))
      if (s.phone) return // the header has no room for the clock
      await s.sees(page.locator('.clock', { hasText: 'local' }))
      await page.locator('.clock').click()
      await s.sees(page.locator('.clock', { hasText: 'UTC' }))
    })
    await s.step('keys: help, palette, a page by two letters, the filter', async () => {
      await page.keyboard.press('?')
      await s.sees(page.getByRole('dialog', { name: 'Keyboard shortcuts' }))
      await s.look(page, 'keys')
      await page.keyboard.press('Escape')
      await s.gone(page.getByRole('dialog'))
      await page.keyboard.press('Control+k')
      await page.getByRole('combobox', { name: 'Search' }).fill('www.exam')
      await s.look(page, 'palette')
      await page.keyboard.press('ArrowDown')
      await page.keyboard.press('Enter')
      await page.waitForURL(/\/services\/www\.example\.com/)
      await s.gone(page.getByRole('dialog'))
      await page.keyboard.press('g')
      await page.keyboard.press('h')
      await page.waitForURL(/\/health/)
      await s.sees(page.getByRole('heading', { level: 1, name: 'Health' }))
      await s.sees(page.locator('input[data-filter]')) // it comes with the endpoints
      await page.keyboard.press('/')
      await page.keyboard.type('us-east')
      await page.waitForURL(/q=us-east/)
    })
    await s.step('log out: the session is over', async () => {
      await page.getByRole('button', { name: 'Account and settings' }).click()
      await page.getByRole('menuitem', { name: 'Log out' }).click()
      await page.waitForURL(/\/login/)
      await page.goto('/')
      await page.waitForURL(/\/login/)
      const res = await page.context().request.get('/api/v1/services')
      if (res.status() !== 401) throw new Error(`a call after the log-out is answered ${res.status()}`)
    })
    await s.step('once a user exists, the page opens on Password', async () => {
      const password = 'a long password for a story'
      await s.put('POST', '/users', { name: 'on-call', role: 'viewer', password })
      await page.reload()
      await s.sees(page.getByRole('tab', { name: 'Password', selected: true }))
      await s.field(page, 'User').fill('on-call')
      await s.field(page, 'Password').fill(password)
      await page.getByRole('button', { name: 'Log in' }).click()
      await s.sees(page.getByRole('heading', { name: 'Overview' }))
      await page.close() // its requests would be refused, and reach the audit log during the next story
      await s.put('DELETE', '/users/on-call')
    })
  },
}
