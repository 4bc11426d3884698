/** Tokens, users, single sign-on, receivers and overrides: made, used, changed and taken away. */
import { createServer } from 'node:http'

export default {
  title: 'tokens, users, single sign-on, notifications and places', order: 10,
  async run(s) {
    const page = await s.login()
    await s.step('a token is made, shown once, and lets in', async () => {
      await s.go(page, '/access?tab=tokens', 'Access')
      const box = await s.open(page, 'New token')
      await s.field(box, 'Name').fill('ci')
      await s.choose(page, s.field(box, 'Role'), 'operator')
      await s.field(box, 'Limited to').fill('region/us-*')
      await page.keyboard.press('Enter')
      await s.field(box, 'Reason').fill('CHG-7')
      await s.axe(page, 'new token')
      await box.getByRole('button', { name: 'Create' }).click()
      const once = page.getByRole('dialog', { name: 'Copy your new token' })
      await s.sees(once)
      await s.axe(page, 'a token, this once')
      s.made = (await once.locator('pre').innerText()).trim()
      await once.getByRole('button', { name: 'Done' }).click()
      await s.gone(once)
    })
    const other = await s.login({ token: s.made })
    await s.step('who comes with it may not do what its role and limits do not give, and is told so', async () => {
      await s.go(other, '/changes', 'Changes')
      await s.go(other, '/zones', 'Zones')
      await s.refused(other, other.getByRole('button', { name: 'New zone' }), /This needs the editor role\. Your role is operator/)
      await s.go(other, '/access?tab=users', 'Access')
      await s.sees(other.getByRole('alert'))
    })
    await s.step('revoked, the token and the session that was begun with it are refused', async () => {
      await s.go(page, '/access?tab=tokens', 'Access')
      await s.confirm(page, page.getByRole('row', { name: /\bci\b/ }).getByRole('button', { name: 'Revoke' }), { reason: 'leaked' })
      await s.gone(page.getByRole('row', { name: /\bci\b/ }))
      await s.until('its session is over, and the page goes to the log-in', async () => {
        await other.goto('/services')
        await other.waitForURL(/\/login/, { timeout: 3000 })
      })
      const res = await s.api('GET', '/services', undefined, { as: s.made })
      if (res.status !== 401) throw new Error(`the token is answered ${res.status}`)
    })
    await s.step('the last lasting admin token cannot be revoked', async () => {
      const rows = page.getByRole('table', { name: 'Tokens' }).getByRole('button', { name: 'Revoke' })
      if (await rows.count() === 1) await s.refused(page, rows, /last admin token/)
    })
    await s.step('a user is made, edited, given another password, disabled and removed', async () => {
      await page.getByRole('tab', { name: 'Users' }).click()
      let box = await s.open(page, page.getByRole('button', { name: 'New user' }))
      await s.field(box, 'Name').fill('dora')
      await s.field(box, 'Password').fill('short')
      await s.sees(box.getByText('7 more'))
      await s.field(box, 'Password').fill('dora-has-a-password')
      await s.axe(page, 'new user')
      await s.field(box, 'Password').press('Control+Enter')
      await s.gone(box)
      const dora = await s.login({ user: 'dora', password: 'dora-has-a-password' })
      await s.go(dora, '/', 'Overview')
      const row = page.getByRole('row', { name: /dora/ })
      await s.confirm(page, row.getByRole('button', { name: 'Password' }), { fill: (b) => s.field(b, 'Password').fill('dora-has-another-one') })
      await s.until('her session is over', async () => { const r = await dora.context().request.get('/api/v1/services'); if (r.status() !== 401) throw new Error(String(r.status())) })
      await s.confirm(page, row.getByRole('button', { name: 'Edit' }), { fill: async (b) => { await s.choose(page, s.field(b, 'Role'), 'editor'); await b.getByRole('switch', { name: 'Disable this user' }).click() } })
      await s.sees(row.getByText('disabled'))
      await s.axe(page, 'users')
      await s.confirm(page, row.getByRole('button', { name: 'Remove' }), { reason: 'left' })
      await s.gone(row)
    })
    await s.step('roles are told', async () => {
      await page.getByRole('tab', { name: 'Roles' }).click()
      await s.sees(page.getByText('Permissions by role'))
      await s.axe(page, 'roles')
    })
    const bell = await new Promise((done) => {
      const got = []
      const server = createServer((req, res) => { req.resume(); got.push(req.url); res.end() })
      server.listen(0, '127.0.0.1', () => done({ got, server, url: `http://127.0.0.1:${server.address().port}/bell` }))
    })
    try {
      await s.step('a receiver is made, tried, edited and deleted', async () => {
        await s.go(page, '/access?tab=notifications', 'Notifications') // its address in earlier releases
        await s.axe(page, 'notifications, none')
        await s.confirm(page, 'New receiver', { reason: 'CHG-8', fill: async (b) => { await s.field(b, 'Name').fill('bell'); await s.field(b, 'URL').fill(bell.url); await s.axe(page, 'new receiver') } })
        const row = page.getByRole('table', { name: 'Receivers' }).getByRole('row', { name: /bell/ })
        await s.sees(row.getByRole('button', { name: 'Delivered' }))
        if (bell.got.length === 0) throw new Error('nothing came')
        await s.axe(page, 'notifications')
        await s.confirm(page, row.getByRole('button', { name: 'Edit' }), { fill: async (b) => {
          await s.until('it is read', async () => { if (await s.field(b, 'URL').inputValue() !== bell.url) throw new Error('it is not') })
          await s.field(b, 'URL').fill(`${bell.url}/2`)
        } })
        await row.getByRole('button', { name: 'Test' }).click() // the edit has cleared the result
        await s.sees(row.getByRole('button', { name: 'Delivered' }))
        await s.confirm(page, row.getByRole('button', { name: 'Delete' }), { reason: 'no more' })
        await s.sees(page.getByText('No receivers yet'))
      })
    } finally { bell.server.close() }
    await s.step('an address is looked up, an override made and deleted', async () => {
      await s.go(page, '/access', 'Access')
      await page.getByRole('tab', { name: 'Geographic data' }).click()
      await s.field(page, 'Address').fill('91.10.0.1')
      await page.getByRole('button', { name: 'Look up' }).click()
      await s.sees(page.getByText('Germany (DE)'))
      await s.confirm(page, 'New override', { reason: 'CHG-9', fill: async (b) => { await s.field(b, 'Network').fill('91.10.0.0/24'); await s.field(b, 'Country').fill('NG'); await s.axe(page, 'new override') } })
      await s.sees(page.getByRole('table', { name: 'Overrides' }).getByText('Nigeria'))
      await s.axe(page, 'geographic data')
      await s.confirm(page, page.getByRole('row', { name: /91\.10\.0\.0/ }).getByRole('button', { name: 'Delete' }), { reason: 'it is German' })
      await s.sees(page.getByText('No overrides'))
    })
    await s.step('single sign-on is set up, edited and ended', async () => {
      await page.getByRole('tab', { name: 'Single sign-on' }).click()
      await s.sees(page.getByText('No single sign-on'))
      await s.confirm(page, 'Set up', { reason: 'CHG-10', fill: async (b) => {
        await s.field(b, 'Issuer').fill('https://login.example.com')
        await s.field(b, 'Client ID').fill('meridian')
        await s.field(b, 'Group or e-mail, 1').fill('on-call')
        await s.choose(page, s.field(b, 'Role, 1'), 'operator')
        await b.getByRole('button', { name: 'Add mapping' }).click()
        await s.field(b, 'Group or e-mail, 2').fill('all')
        await b.getByRole('button', { name: 'Remove mapping 2' }).click()
        await s.axe(page, 'single sign-on, set up')
      } })
      await s.sees(page.getByText('OpenID Connect'))
      await s.confirm(page, 'Edit', { fill: (b) => s.field(b, 'Groups claim').fill('roles') })
      await s.sees(page.getByText('roles', { exact: true }))
      await s.axe(page, 'single sign-on')
      await s.confirm(page, 'Turn off', { reason: 'another provider' })
      await s.sees(page.getByText('No single sign-on'))
    })
  },
}
