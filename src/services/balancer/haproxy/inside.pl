# Runs in HAProxy's container; see `inside.ts`. It uses Perl's base modules only. Input on stdin
# and output on stdout have the format of `sections.ts`. Modes:
# - `look`: prints the files and HAProxy's state.
# - `checks`: the same, after a server has passed its health check or all have failed. If all have failed, also prints
#   HAProxy's statistics, which say why.
# - `runtime`: sends commands to the worker, then saves the new configuration for the next start. The command
#   `await SLOT` is not sent. It waits until the lookup of that slot's name has succeeded.
# - `reload`: checks the new configuration, with a new certificate if there is one, installs it, reloads HAProxy, and
#   verifies that a new generation has a working worker and no failed one. Otherwise restores the old configuration and
#   reloads again.
# - `hosts`: looks up host names and prints one line for each: the name, a tab, and the address, which is empty if the
#   host does not exist. A lookup without an answer prints no line.
# `runtime` and `reload` take a lock, and change nothing if the files are no longer as the caller last saw them.
use strict;
use warnings;
use Fcntl ':flock';
use IO::Socket::UNIX;
use Socket;

# A worker with thousands of servers starts within this time.
my $PROOF_SECONDS = 10;
# Time limit of the whole program, longer than any mode needs: a hanging HAProxy must not block a command forever.
my $ALARM_SECONDS = 3 * $PROOF_SECONDS;
# Time limit for one lookup. A working name server answers faster, and a change of the servers does not wait for others.
my $LOOKUP_SECONDS = 2;
# Longer than a health check takes that ends with a time-out, and the time until it begins.
my $CHECK_SECONDS = 4;
# The master listens again within this time.
my $RESTART_SECONDS = 2;
# Number of parallel lookups.
my $LOOKUPS = 32;
# HAProxy has looked up all names within this time.
my $RESOLVE_SECONDS = 2;
# As in `running.ts`.
my $UNRESOLVED_BIT = 0x20;
# As in `names.ts`. These names are stored in containers, and do not change.
my ($FOLDER, $BACKENDS) = ('/zkd', 'servers|guarded-servers');
my ($file, $memory) = ("$FOLDER/haproxy.cfg", "$FOLDER/gone.json");

alarm $ALARM_SECONDS;
umask 077;
# A closed socket or stdout must not end a change halfway.
$SIG{PIPE} = 'IGNORE';
my $mode = shift;
my %in;
if ($mode ne 'look' && $mode ne 'checks') {
  while (my $head = <STDIN>) {
    my ($name, $length) = $head =~ /^== (\S+) (\d+)$/ or die "no section: $head";
    read(STDIN, $in{$name}, $length) == $length or die "section $name is cut off\n";
  }
}
sub slurp { open(my $handle, '<', $_[0]) or return ''; local $/; return scalar(<$handle>) // ''; }
sub spit {
  my ($path, $text) = @_;
  open(my $handle, '>', "$path.part") or die "$path: $!\n";
  print $handle $text;
  close($handle) or die "$path: $!\n";
  rename("$path.part", $path) or die "$path: $!\n";
}
# Returns undef if the connection is refused, or closed without an answer.
sub askOnce {
  my ($command, $seconds) = @_;
  my $socket = IO::Socket::UNIX->new(Peer => "$FOLDER/master.sock") or return;
  print $socket "$command\n" or return;
  shutdown($socket, 1);
  my ($answer, $sockets) = ('', '');
  vec($sockets, fileno($socket), 1) = 1;
  while (select(my $ready = $sockets, undef, undef, $seconds // $PROOF_SECONDS)) {
    sysread($socket, $answer, 65536, length $answer) or return $answer eq '' ? undef : $answer;
  }
  return $answer;
}
# The master starts itself again twice for each reload, and drops its connections then. Every command can be repeated.
sub ask {
  for (1 .. $RESTART_SECONDS * 50) {
    my $answer = askOnce(@_);
    return $answer if defined $answer;
    select(undef, undef, undef, 0.02);
  }
  return '';
}
sub section { my ($name, $text) = @_; print "== $name ", length $text, "\n$text"; }
sub show {
  section('configuration', slurp($file));
  section('memory', slurp($memory));
  section('resolv.conf', slurp('/etc/resolv.conf'));
  section('proc', ask('show proc'));
  section('state', ask('@1 show servers state'));
}
sub failures {
  my ($names, %rows);
  my $rest = 10;
  for (1 .. $CHECK_SECONDS * 20) {
    ($names, my @now) = grep { /^(# |($BACKENDS),s\d+,)/ } split /\n/, ask('@1 show stat no-maint');
    my @states = map { (split /,/)[17] } @now;
    # A server that was just added is down until its checks succeed. Column 23 has the seconds since its last change.
    my $isNew = grep { my @cells = split /,/; $cells[17] =~ /^DOWN / || $cells[17] eq 'DOWN' && $cells[23] < 2 } @now;
    return '' if (!$isNew || $_ == $CHECK_SECONDS * 20) && grep { !/^(DOWN|UP )/ } @states;
    # While a check is under way, which is marked with "* ", the answer to the one before is not shown.
    for (@now) {
      my $server = (split /,/)[1];
      $rows{$server} = $_ if !/,\* / || ($rows{$server} // ',* ') =~ /,\* /;
    }
    # The state is "UP 1/2" until the first check has ended. Some servers are checked without a pause.
    last if !$isNew && !grep(/^UP /, @states) && (!grep(/,\* /, values %rows) || !$rest--);
    select(undef, undef, undef, 0.05);
  }
  return join "\n", $names // '', map { $rows{$_} } sort keys %rows;
}
sub master { return ask('show proc') =~ /^(\d+)\s+master\s+(\d+) \[failed: (\d+)\]/m ? ($1, $2, $3) : (); }
sub worker { return ask('show proc') =~ /^# workers\n(\d+)\s+worker\s+0\s/m ? $1 : 0; }
sub startWorker {
  my ($pid, $generation) = master() or return 'the master does not answer';
  my $old = worker();
  kill('USR2', $pid) or return "the master cannot be signalled: $!";
  my $end = time + $PROOF_SECONDS;
  while (time <= $end) {
    select(undef, undef, undef, 0.02);
    my (undef, $now, $failed) = master() or next;
    next if $now <= $generation;
    return 'a worker of the new generation failed' if $failed > 0;
    # By its process id: while a new worker starts, "@1" still reaches the old one in HAProxy 3. Such a worker does not
    # answer, and may fail.
    my $new = worker();
    return '' if $new && $new != $old && ask('@!' . $new . ' show servers state', 0.5) =~ / ($BACKENDS) /;
  }
  return "no new worker within $PROOF_SECONDS s";
}
# The new worker gets the current addresses of its servers. They do not stay in the file, because a restart ends them.
sub reload {
  my $text = slurp($file);
  spit($file, $text =~ s/^(  server s\d+ .* init-addr )none # now (\S+)$/$1$2/mgr);
  my $words = startWorker();
  spit($file, $text);
  return $words;
}
# Waits only until the first time-out, because the name server is then unavailable for the other slots too.
my $hasTimedOut = 0;
sub awaitLookup {
  my $slot = shift;
  return '' if $hasTimedOut;
  for (1 .. $RESOLVE_SECONDS * 20) {
    my ($state) = ask('@1 show servers state') =~ /^\d+ (?:$BACKENDS) \d+ $slot \S+ \d+ (\d+) /m;
    return '' if !(($state // 0) & $UNRESOLVED_BIT);
    select(undef, undef, undef, 0.05);
  }
  $hasTimedOut = 1;
  return '';
}
sub check { my $words = qx(haproxy -c -f $_[0] 2>&1); return $? == 0 ? '' : $words || 'haproxy -c fails'; }
# Prints a line for each name.
sub lookUp {
  my @names = @_;
  pipe(my $queue, my $end) or die "pipe: $!\n";
  syswrite($end, pack('N*', 0 .. $#names));
  close($end);
  # Each takes the next name, and ends at one that has no answer.
  my $begin = sub {
    return if fork // 1;
    while (sysread($queue, my $next, 4)) {
      my $name = $names[unpack('N', $next)];
      alarm $LOOKUP_SECONDS;
      my $packed = gethostbyname($name);
      # 2 is TRY_AGAIN: no name server has answered.
      next if !defined $packed && $? == 2;
      syswrite(STDOUT, "$name\t" . (defined $packed ? inet_ntoa($packed) : '') . "\n");
    }
    exit;
  };
  $begin->() for 1 .. (@names < $LOOKUPS ? @names : $LOOKUPS);
  while (wait > 0) { $begin->() if $?; }
}
if ($mode eq 'checks') { section('failures', failures()); }
if ($mode eq 'look' || $mode eq 'checks') { show(); exit; }
if ($mode eq 'hosts') {
  lookUp(split /\n/, $in{names});
  exit;
}
open(my $lock, '>', "$FOLDER/lock") or die "lock: $!\n";
flock($lock, LOCK_EX) or die "lock: $!\n";
# No private key stays longer than the configuration that needs it.
END {
  my $used = $lock && slurp($file);
  if ($used && opendir(my $folder, $FOLDER)) {
    unlink map { "$FOLDER/$_" } grep { /^certificate-/ && index($used, $_) < 0 } readdir $folder;
  }
}
if ($in{'seen-configuration'} ne slurp($file) || $in{'seen-memory'} ne slurp($memory)) { section('stale', ''); exit; }
if ($mode eq 'runtime') {
  my $answers = join '', map { /^await (s\d+)$/ ? awaitLookup($1) : ask('@1 ' . $_) } split /\n/, $in{commands};
  section('answers', $answers);
}
my $isNew = $in{configuration} ne slurp($file);
spit("$FOLDER/$in{'certificate-file'}", $in{certificate}) if $in{certificate};
if ($isNew) {
  spit("$file.next", $in{configuration});
  my $words = check("$file.next");
  if ($words ne '') { section('refused', $words); exit; }
}
if ($mode eq 'reload') {
  spit("$file.last", slurp($file));
  rename("$file.next", $file) if $isNew;
  my $words = reload();
  if ($words ne '') {
    rename("$file.last", $file) or die "$file: $!\n";
    my $worse = reload();
    $words .= "; then, with the configuration from before: $worse" if $worse ne '';
    section($worse eq '' ? 'failed' : 'unproven', $words);
    exit;
  }
} elsif ($isNew) {
  rename("$file.next", $file) or die "$file: $!\n";
}
spit($memory, $in{memory}) if $in{memory} ne slurp($memory);
show();
