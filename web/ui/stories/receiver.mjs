// A receiver and its secret are set up without the CLI.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'

export default {
  title: 'add a receiver with its secret',
  async run(s) {
    const keys = []
    const pager = createServer(async (request, response) => {
      keys.push((await json(request)).routing_key)
      response.end()
    })
    await once(pager.listen(0, '127.0.0.1').unref(), 'listening')
    const { port } = pager.address()

    const page = await s.login()
    const secrets = async () => (await s.put('GET', '/secrets')).body.items.map((item) => item.name)
    const row = (name) => page.getByRole('table', { name: 'Receivers' }).getByRole('row', { name })
    const save = (box) => box.getByRole('button', { name: 'Save' }).click()
    const fill = async (kind, fields) => {
      const box = await s.open(page, 'New receiver')
      await s.field(box, 'Kind').click()
      await page.getByRole('option', { name: kind }).click()
      for (const [label, value] of Object.entries(fields)) await s.field(box, label).fill(value)
      return box
    }

    await s.go(page, '/notifications', 'Notifications')
    await s.step('the typed key reaches the receiver, and replaces no other secret', async () => {
      await s.put('PUT', '/secrets/pager-key', { value: 'older' })
      const box = await fill('PagerDuty', {
        Name: 'pager',
        URL: `http://127.0.0.1:${port}`,
        'Integration key': ' typed ',
      })
      await save(box)
      await s.gone(box)

      await s.sees(row(/pager/).getByRole('button', { name: 'Delivered' }))
      assert.equal(keys[0], 'typed')
      assert.ok((await secrets()).includes('pager-key-2'))
    })

    await s.step('a refused email receiver leaves no secret, and can be corrected', async () => {
      const box = await fill('Email', {
        Name: 'mail',
        'Mail server': '127.0.0.1',
        Port: String(port),
        From: 'dns@example.com',
        To: 'ops',
        Username: 'dns',
        Password: 'typed',
      })
      await save(box)
      await s.sees(box.getByText(/not an email address/))
      await s.look(page, 'an email receiver')
      assert.ok(!(await secrets()).includes('mail-password'))

      await s.field(box, 'To').fill('a@example.com, b@example.com')
      await box.getByLabel('Send a test after saving').uncheck()
      await save(box)
      await s.gone(box)
      const { email } = (await s.put('GET', '/notifications/mail')).body
      assert.deepEqual([email.to, email.password], [['a@example.com', 'b@example.com'], { secret: 'mail-password' }])
    })

    for (const name of ['pager', 'mail']) await s.put('DELETE', `/notifications/${name}`)
    for (const name of ['pager-key', 'pager-key-2', 'mail-password']) await s.put('DELETE', `/secrets/${name}`)
    pager.close()
  },
}
