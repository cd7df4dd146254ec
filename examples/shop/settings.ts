/** The settings of a replica, from its environment. README.md explains them. */
function setting(name: string, fallback?: string): string {
  const value = process.env[name] ?? fallback
  if (!value) throw new Error(`set ${name}`)
  return value
}

const dataDir = setting('DATA_DIR', 'data/shop')
const backup = {
  dir: `${dataDir}/backups`,
  keep: 1,
  continuousMs: Number(setting('BACKUP_MS', '10000')),
  command: process.env['BACKUP_COMMAND'],
  listCommand: process.env['BACKUP_LIST_COMMAND'],
  fetchCommand: process.env['BACKUP_FETCH_COMMAND'],
  encryptTo: process.env['BACKUP_ENCRYPT_TO']?.split(','),
  keyFile: process.env['BACKUP_KEY_FILE'],
}

export const settings = {
  discover: setting('DISCOVER'),
  joinSecret: setting('JOIN_SECRET').split(','),
  foundUntil: process.env['FOUND_UNTIL'],
  peerListen: process.env['PEER_LISTEN'],
  dataDir,
  backup: backup.command === undefined ? undefined : backup,
  host: setting('HOST', '127.0.0.1'),
  port: Number(setting('PORT', '3000')),
  proxies: Number(setting('PROXIES', '0')),
  cookieSecret: setting('COOKIE_SECRET'),
  sessionMs: Number(setting('SESSION_MS', '1800000')),
  cacheBytes: Number(setting('CACHE_BYTES', '16000000')),
  passwordCost: Number(setting('PASSWORD_COST', '131072')),
  mailUrl: process.env['MAIL_URL'],
  reportCron: setting('REPORT_CRON', '0 3 * * *'),
}
