import assert from 'node:assert/strict'

import { equalsReloaded } from './lib/reloaded.mjs'

export default {
  title: 'an open page shows a colleague’s change that has no event',
  async run(s) {
    const page = await s.login()
    await s.go(page, '/access?tab=tokens')
    await s.sees(page.getByRole('table'))

    const { body } = await s.put('POST', '/tokens', { name: 'from-a-colleague', role: 'viewer' })
    await s.sees(page.getByText('from-a-colleague'))

    await s.put('DELETE', `/tokens/${body.id}`)
    await equalsReloaded(s, page, await s.login())

    await s.step('a form keeps what was typed, although its page is read again', async () => {
      await s.go(page, '/access?tab=sso')
      const box = await s.open(page, 'Set up')
      await box.getByLabel('Issuer').fill('https://login.example.com')

      const readAfter = async (...change) => {
        const read = page.waitForResponse('**/access/oidc')
        const made = await s.put(...change)
        await read
        return made.body
      }
      const token = await readAfter('POST', '/tokens', { name: 'while-typing', role: 'viewer' })
      await readAfter('DELETE', `/tokens/${token.id}`)
      assert.equal(await box.getByLabel('Issuer').inputValue(), 'https://login.example.com')
    })
  },
}
