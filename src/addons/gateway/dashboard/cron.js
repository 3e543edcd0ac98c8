import { drawPager, readAddress } from './address.js'
import { inPath, readEach } from './api.js'
import { change, confirmed, el, say } from './dom.js'
import { duration, exactDuration, fullTime, plural, visible } from './format.js'
import { sinceText } from './overview.js'

const REFRESH_MS = 3_000
const RUNS = 20
/** The runs of each job cost a request. */
const PAGE_JOBS = 30

async function readJobs (get, after = '') {
  const names = (await get('cron')).jobs.map(({ name }) => name).filter(name => name > after).sort()
  const jobs = await readEach(names.slice(0, PAGE_JOBS), async name => await get(`cron/${inPath(name)}`, { runs: RUNS }))
  return { jobs, last: names.length > PAGE_JOBS ? names[PAGE_JOBS - 1] : undefined }
}

const scheduleText = ({ schedule, timeZone }) => {
  if (typeof schedule === 'string') return `${schedule}${timeZone === 'UTC' ? '' : ` (${timeZone})`}`
  return schedule.every === undefined ? `once, at ${schedule.at}` : `every ${exactDuration(schedule.every)}`
}

function runText ({ tick, state: outcome, attempt, startedAt, endedAt, error }) {
  const took = startedAt !== undefined && endedAt !== undefined ? `, took ${duration(Date.parse(endedAt) - Date.parse(startedAt))}` : ''
  return `${fullTime(tick)}: ${outcome}${attempt > 1 ? `, attempt ${attempt}` : ''}${took}${error === undefined ? '' : `. ${error}`}`
}

/** Draws the runs as bars, which unfold into a list. */
const drawRuns = runs => el('details', { class: 'history', 'data-key': 'runs' },
  el('summary', null, el('span', { class: 'note' }, 'Latest runs'), el('span', { class: 'runs', 'aria-hidden': 'true' },
    runs.toReversed().map(run => el('i', { class: run.state, title: runText(run) })))),
  el('ol', { class: 'note' }, runs.map(run => el('li', null, runText(run)))))

function drawJob (app, job) {
  const now = app.mesh.at
  const send = (method, path, text, { ask, ...query } = {}) => change(async () => {
    if (ask !== undefined && !await confirmed(...ask)) return
    await app.send(path, { method, query })
    say(text)
    await app.refresh()
  })
  const path = `cron/${inPath(job.name)}`
  const name = visible(job.name)
  const isAhead = job.aheadBy !== undefined
  const isOverdue = job.overdueBy !== undefined
  const ended = job.runs.filter(({ endedAt }) => endedAt !== undefined)
  const [last] = ended
  return el('section', { class: 'card job', 'data-key': job.name },
    el('h2', null, name, job.paused && el('span', { class: 'pill warn' }, 'paused'), isAhead && el('span', { class: 'pill warn' }, 'ahead'),
      isOverdue && el('span', { class: 'pill bad' }, 'overdue')),
    isOverdue && el('p', { class: 'failure', 'data-key': 'overdue' }, `Due for ${duration(job.overdueBy)}, but no worker runs this job`),
    isAhead && el('p', { class: 'note' }, `A clock was ahead, so this job rests for ${duration(job.aheadBy)}. Correct the clock, and rewind the job`),
    el('p', { class: 'note' }, scheduleText(job), ` · ${job.delivery.replaceAll('-', ' ')}`),
    el('dl', null,
      el('dt', null, 'Next'), el('dd', null, isOverdue ? 'when it has a worker' : job.next === undefined ? '–' : sinceText(Date.parse(job.next), now)),
      el('dt', null, 'Last'), el('dd', null, last === undefined ? 'no finished run' : `${last.state}, ${sinceText(Date.parse(last.endedAt), now)}`),
      job.skipped > 0 && [el('dt', null, 'Skipped'), el('dd', null, String(job.skipped))]),
    last?.error !== undefined && last.state !== 'done' && el('p', { class: 'failure', 'data-key': 'error' }, last.error),
    ended.length > 0 && el('p', { class: 'note', 'data-key': 'ended' }, `${ended.filter(({ state }) => state === 'done').length} of the last ${plural(ended.length, 'run')} succeeded`),
    job.runs.length > 0 && drawRuns(job.runs),
    app.mayChange && el('menu', null,
      !job.paused && el('button', { type: 'button', onclick: send('POST', `${path}/trigger`, `${name} runs as soon as a worker is free`) }, 'Run now'),
      job.paused && el('button', {
        type: 'button', onclick: send('POST', `${path}/trigger`, `${name} runs once, and stays paused`, { whilePaused: true })
      }, 'Run once'),
      isAhead && el('button', { type: 'button', onclick: send('POST', `${path}/rewind`, `${name} is rewound`) }, 'Rewind'),
      job.paused
        ? el('button', { type: 'button', onclick: send('POST', `${path}/resume`, `${name} continues`) }, 'Resume')
        : el('button', { type: 'button', onclick: send('POST', `${path}/pause`, `${name} is paused`) }, 'Pause'),
      el('button', {
        type: 'button', class: 'danger',
        onclick: send('DELETE', path, `${name} is removed`, { ask: [`Remove ${name}?`, 'The job and its history are deleted.', 'Remove'] })
      }, 'Remove')))
}

export function cron (app) {
  const { after } = readAddress()
  const feed = app.follow('the cron jobs', REFRESH_MS, async get => await readJobs(get, after))
  return () => feed.draw(({ jobs, last }) => [
    jobs.length > 0 && el('div', { class: 'grid' }, jobs.map(job => drawJob(app, job))), drawPager('jobs', last)
  ], 'There are no cron jobs in this namespace')
}
