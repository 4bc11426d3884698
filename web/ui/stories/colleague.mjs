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
      await s.go(page, '/access?tab=sign-on')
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

    const savePlan = (region) =>
      s.put('PUT', '/drill-plans/moving', { name: 'moving', steps: [{ name: 'out', drain: [`region/${region}`] }] })
    const submit = (box) => box.locator('button[type=submit]')

    await s.step('a failover whose plan changes under its dialog must be read again', async () => {
      await savePlan('us-east')
      await s.go(page, '/drills/plans/moving')
      const box = await s.open(page, 'Fail over')
      await box.getByLabel('Reason').fill('fire')
      await s.sees(box.getByText('region/us-east').first())
      await submit(box).click({ trial: true })

      await savePlan('eu-central')
      await s.sees(box.getByRole('alert', { name: 'This has changed' }))
      assert.ok(await submit(box).isDisabled())
      await s.look(page, 'changed')

      await box.getByLabel('I have read the steps').check()
      await submit(box).click({ trial: true })
      await box.getByRole('button', { name: 'Cancel' }).click()
      await s.gone(box)
    })

    await s.step('an open dialog says that a colleague has done the same', async () => {
      const other = await s.login()
      await s.go(other, '/', 'Overview')
      const regions = other.getByRole('table', { name: 'Regions' })

      const drain = await s.open(other, regions.getByRole('button', { name: 'Drain ap-southeast' }))
      const { body } = await s.put('POST', '/controls', { target: 'region/ap-southeast', action: 'drain', reason: 'x' })
      await s.sees(drain.getByText('This is already drained.'))
      await drain.getByRole('button', { name: 'Cancel' }).click()
      await s.gone(drain)

      const undrain = await s.open(other, regions.getByRole('button', { name: /^Undrain/ }))
      await s.put('DELETE', `/controls/${body.id}`)
      await s.sees(undrain.getByText('This has already ended.'))
      assert.ok(await submit(undrain).isDisabled())
      await s.look(other, 'ended')
      await other.close()
    })

    await s.step('a preview that fails does not prevent a failover', async () => {
      await page.route('**/moving/failover', (route) => route.fulfill({ status: 404 }))
      const box = await s.open(page, 'Fail over')
      await box.getByLabel('Reason').fill('fire')
      await submit(box).click({ trial: true })
      await box.getByRole('button', { name: 'Cancel' }).click()
      await s.gone(box)
    })

    await s.step('a plan that changes under the dialog is not deleted', async () => {
      const box = await s.open(page, 'Delete')
      await box.getByLabel('Reason').fill('unused')
      await savePlan('ap-southeast')
      await s.sees(page.locator('main').getByText('region/ap-southeast').first())
      await submit(box).click()
      await s.sees(box.getByText('Someone changed this'))

      await s.go(page, '/')
      await s.put('DELETE', '/drill-plans/moving')
    })
  },
}
