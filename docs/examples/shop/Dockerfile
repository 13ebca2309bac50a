FROM node:26-slim
COPY server.mjs /
CMD ["node", "/server.mjs"]
