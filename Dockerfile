FROM python:3.11-slim
WORKDIR /opt/podium
COPY requirements.txt ./
RUN python -m venv venv && venv/bin/pip install --no-cache-dir -r requirements.txt
COPY . source/
RUN venv/bin/pip install --no-cache-dir --no-deps ./source && rm -r source
RUN useradd --uid 10001 --create-home podium && install -d -o podium -m 700 /data

ENV PATH=/opt/podium/venv/bin:$PATH PODIUM_HOME=/data HOST=0.0.0.0 PORT=8000
USER 10001
WORKDIR /data
VOLUME /data
EXPOSE 8000
ENTRYPOINT ["podium"]
CMD ["up"]
