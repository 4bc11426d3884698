/** One revision is undone while a later one stays. History shows the author's name, not a token id. */
import assert from 'node:assert/strict'

export default {
  title: 'undo one revision, with a preview',
  variants: true,
  fresh: true,
  order: 18,
  async run(s) {
    const first = 'shop.example.com',
      second = 'blog.example.com'
    const { body: bot } = await s.put('POST', '/tokens', { name: 'deploy-bot', role: 'editor' })
    const steer = async (name, pool) => {
      await s.put('PUT', `/services/${name}`, { name, ttl: 5, steer: { pool } }, { as: bot.token })
      return (await s.put('GET', '/revisions?limit=20')).body.items.find((r) => r.object === `service/${name}`).revision
    }
    const poolOf = async (name) => (await s.put('GET', `/services/${name}`)).body.steer.pool
    const created = await steer(first, 'web-us-east')
    await steer(second, 'web-us-east')
    const mistake = await steer(first, 'web-eu-central')
    const later = await steer(second, 'web-ap-southeast')
    await s.put('DELETE', `/tokens/${bot.id}`)
    const page = await s.login()
    const openUndo = async (revision) => {
      await s.go(page, `/changes/history/${revision}`, `Revision ${revision}`)
      return s.open(page, 'Undo this revision')
    }

    await s.step('history and the audit log name the token, even after it is revoked', async () => {
      for (const list of ['history', 'audit']) {
        await s.go(page, `/changes/${list}`, 'Changes')
        await s.sees(
          page
            .getByRole('row')
            .filter({ hasText: `${list === 'audit' ? 'saved' : 'changed'} service ${second}` })
            .getByText('deploy-bot'),
        )
        assert.doesNotMatch(await page.locator('main').innerText(), new RegExp(bot.id))
        await s.look(page, list)
      }
    })
    await s.step('a revision that a later one builds on is refused', async () => {
      const box = await openUndo(created)
      await s.sees(box.getByText(new RegExp(`revision ${mistake}\\b`, 'i')))
      assert.equal(await box.locator('button[type=submit]').isDisabled(), true)
      await s.look(page, 'conflict')
    })
    await s.step('the preview shows only this revision, and the undo keeps the later one', async () => {
      const box = await openUndo(mistake)
      await s.sees(box.getByRole('region', { name: `service/${first}` }))
      await s.sees(box.getByText('100 %'))
      assert.equal(await box.getByRole('region', { name: `service/${second}` }).count(), 0)
      assert.equal(await poolOf(first), 'web-eu-central')
      await s.field(box, 'Reason').fill(' wrong region: <b>Zürich</b> ')
      await s.look(page, 'preview')
      await box.locator('button[type=submit]').click()
      await s.sees(page.getByText(`undo revision ${mistake}: wrong region: <b>Zürich</b>`))
      assert.deepEqual([await poolOf(first), await poolOf(second)], ['web-us-east', 'web-ap-southeast'])
      await s.look(page, 'undone')
    })
    await s.step('under a review rule the undo becomes a draft', async () => {
      await s.put('POST', '/tokens', { name: 'reviewer', role: 'editor' })
      await s.put('PUT', '/review-rules/services', { name: 'services', kinds: ['service'] })
      const box = await openUndo(later)
      await box.getByRole('button', { name: 'Propose undo' }).click()
      await s.sees(page.getByRole('heading', { level: 1, name: `Undo revision ${later}` }))
      await s.sees(page.getByRole('region', { name: `service/${second}` }))
      assert.equal(await poolOf(second), 'web-ap-southeast')
      await s.sees(page.getByText('Waiting for approval'))
      await s.sees(page.getByRole('heading', { name: 'Who moves' }))
      await s.look(page, 'draft')
    })
  },
}
