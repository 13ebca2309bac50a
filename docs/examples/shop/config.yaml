shop:
  greeting: Hello
