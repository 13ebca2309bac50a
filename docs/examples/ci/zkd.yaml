# Save as zkd.yaml
tickTime: 500ms
set:
  # The default is 20 ticks, which would now limit your sessions to 10 s.
  maxSessionTimeout: 40000
  # A member without a leader repeats its vote at least once a second.
  fastleader.maxNotificationInterval: 1000
