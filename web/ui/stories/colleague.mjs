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
  },
}
