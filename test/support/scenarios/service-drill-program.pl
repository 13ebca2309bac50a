# The service of the service drill. It needs a careful rollout: it warms up, takes a while for each response, and exits
# at once when it is stopped. test/fakes/fake-replicas.ts simulates it.
use strict;
use IO::Select;
use IO::Socket::INET;

my $color;
sub load_file {
  open(my $file, '<', '/tmp/shop/shop.env') or return $color = '';
  ($color) = join('', <$file>) =~ /COLOR=\W?(\w+)/;
}

# The content of this file says whether the program crashes once, or at every start.
sub crash_if_told {
  open(my $file, '<', '/tmp/crash') or return;
  my $kind = <$file> or return;
  unlink '/tmp/crash' if $kind eq 'once';
  exit 1;
}

sub read_request {
  my ($client) = @_;
  my $length = 0;
  while (my $line = <$client>) {
    $length = $1 if $line =~ /^content-length: (\d+)/i;
    last if $line eq "\r\n";
  }
  read($client, my $body, $length);
}

$SIG{USR1} = $SIG{TERM} = sub { exit 0 };
$SIG{HUP} = \&load_file;
$SIG{PIPE} = 'IGNORE';
exit 1 if $ENV{VERSION} eq 'broken';
crash_if_told();
mkdir '/tmp/shop';
open(my $pid, '>', '/tmp/shop/pid') or die "Cannot write to /tmp/shop: $!";
load_file();
exit 1 if $color eq 'broken';
select(undef, undef, undef, 0.5);

my $listener = IO::Socket::INET->new(LocalPort => 8000, Listen => 128, ReuseAddr => 1) or die "Cannot listen: $!";
my $waiting = IO::Select->new($listener);
for (;;) {
  my @clients;
  while ($waiting->can_read(0)) {
    my $client = $listener->accept or last;
    read_request($client);
    push @clients, $client;
  }
  select(undef, undef, undef, 0.05);
  crash_if_told();
  my $body = join ' ', @ENV{qw(HOSTNAME VERSION ZOOKEEPER_CONNECT ZK ZKD_CONNECT ZKD_TLS_CA)}, $color;
  print $_ "HTTP/1.1 200 OK\r\nContent-Length: ", length $body, "\r\nConnection: close\r\n\r\n$body" for @clients;
}
